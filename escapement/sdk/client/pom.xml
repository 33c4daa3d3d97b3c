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

  <artifactId>escapement-client</artifactId>
  <name>Escapement: client</name>
  <description>Sends requests and returns their answers. Needs kafka-clients only.</description>

  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
    </dependency>
    <!-- These two are copied into the jar, and left out of the pom that is installed. -->
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-formats</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- Otherwise a second build shades the shaded jar, and keeps its old copies. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <!--
                dependency-reduced-pom.xml stays beside this file. Later plugins use its directory as the
                base directory, so the formatter would find no sources if it were in target/.
              -->
              <useDependencyReducedPomInJar>true</useDependencyReducedPomInJar>
              <artifactSet>
                <includes>
                  <include>io.escapement:escapement-formats</include>
                  <include>com.fasterxml.jackson.core:jackson-core</include>
                </includes>
              </artifactSet>
              <relocations>
                <relocation>
                  <pattern>io.escapement.errors</pattern>
                  <shadedPattern>io.escapement.shaded.errors</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.escapement.event</pattern>
                  <shadedPattern>io.escapement.shaded.event</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.fasterxml.jackson.core</pattern>
                  <shadedPattern>io.escapement.shaded.jackson</shadedPattern>
                </relocation>
              </relocations>
              <filters combine.self="override">
                <filter>
                  <artifact>io.escapement:escapement-formats</artifact>
                  <includes>
                    <include>io/escapement/errors/**</include>
                    <include>io/escapement/event/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>com.fasterxml.jackson.core:jackson-core</artifact>
                  <includes>
                    <include>com/fasterxml/**</include>
                    <include>META-INF/*LICENSE</include>
                    <include>META-INF/NOTICE</include>
                  </includes>
                </filter>
              </filters>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
