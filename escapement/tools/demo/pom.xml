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

  <artifactId>escapement-demo</artifactId>
  <name>Escapement: demo</name>
  <description>The commands demo and up: everything on one machine, with embedded servers.</description>

  <properties>
    <internal>true</internal>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>dispatcher</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>ledger</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>embedded</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>ledger</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <excludes>
            <!-- Dispatchers must not find the demo's handlers on the normal class path. -->
            <exclude>META-INF/services/io.escapement.api.TaskHandler</exclude>
          </excludes>
        </configuration>
        <executions>
          <execution>
            <!-- The handlers alone: examples/handlers/demo-handlers.jar. -->
            <id>handlers</id>
            <goals>
              <goal>jar</goal>
            </goals>
            <configuration>
              <classifier>handlers</classifier>
              <excludes combine.self="override"/>
              <includes>
                <include>io/escapement/demo/handlers/**</include>
                <include>META-INF/services/io.escapement.api.TaskHandler</include>
              </includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
