<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.escapement</groupId>
    <artifactId>escapement-parent</artifactId>
    <version>0.5.0-SNAPSHOT</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>escapement-server</artifactId>
  <name>Escapement: server for applications</name>
  <description>The jars of ingest and the relay, which the Spring Boot starter loads with a separate class loader.</description>

  <dependencies>
    <dependency>
      <!-- None of it reaches the application's class path. -->
      <groupId>io.escapement</groupId>
      <artifactId>escapement-cli</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Maven would leave the jars of an earlier version. -->
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>remove-stale-jars</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${project.build.outputDirectory}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <phase>prepare-package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.outputDirectory}/io/escapement/server</outputDirectory>
              <includeScope>provided</includeScope>
              <!-- Left out: logging and metrics (the application provides them), Kafka Connect's web server, and libraries of other parts. -->
              <includeGroupIds>io.escapement,io.debezium,io.cloudevents,io.github.resilience4j,org.apache.kafka,org.apache.maven,org.bitbucket.b_c,org.jspecify,org.postgresql,com.datadoghq,com.fasterxml.jackson,com.google.protobuf,com.zaxxer,com.github.luben,at.yawk.lz4,org.xerial.snappy</includeGroupIds>
              <excludeGroupIds>com.fasterxml.jackson.jakarta</excludeGroupIds>
              <excludeArtifactIds>embedded,kafka-streams,jackson-module-jakarta-xmlbind-annotations</excludeArtifactIds>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <!-- The nested jars are already compressed. -->
            <compress>false</compress>
          </archive>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
