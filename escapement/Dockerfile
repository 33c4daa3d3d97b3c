# Builds an image from a distribution, which also contains this file:
#
#   mvn -q -DskipTests package
#   docker build -t escapement escapement/target/escapement-slim
#
# The full distribution (escapement/target/escapement) also contains the servers for demo, up and
# bench. The base image needs Java 25 or newer, glibc and useradd.
ARG BASE=eclipse-temurin:25-jre
FROM ${BASE}

RUN groupadd --gid 10001 escapement \
  && useradd --uid 10001 --gid escapement --home-dir /var/lib/escapement --create-home escapement

# In the order of how often they change, for the build cache.
COPY lib/ /opt/escapement/lib/
COPY LICENSE /opt/escapement/
COPY conf/ /opt/escapement/conf/
COPY examples/ /opt/escapement/examples/
COPY handlers/ /opt/escapement/handlers/
COPY bin/ /opt/escapement/bin/
COPY app/ /opt/escapement/app/

HEALTHCHECK --interval=5s --timeout=5s --start-period=60s --retries=3 \
  CMD ["/opt/escapement/bin/healthcheck"]

# A number, because some platforms refuse names, which could stand for root.
USER 10001:10001
WORKDIR /var/lib/escapement
# The launcher replaces itself with Java, so that signals reach it.
ENTRYPOINT ["/opt/escapement/bin/escapement"]
CMD ["--help"]
