<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.escapement</groupId>
    <artifactId>escapement-parent</artifactId>
    <version>0.5.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>escapement-cli</artifactId>
  <name>Escapement: command line</name>
  <description>The command line, its settings and the wiring of the parts.</description>

  <properties>
    <internal>true</internal>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-formats</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-compat</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-console</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>ingest</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>relay</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-runtime</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>ledger</artifactId>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>embedded</artifactId>
      <exclusions>
        <!-- Only the stub provider is used, and it needs none of the servers' libraries. -->
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jul-to-slf4j</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
  </dependencies>
</project>
