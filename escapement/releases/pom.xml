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

  <artifactId>escapement-releases</artifactId>
  <name>Escapement: released versions</name>
  <description>What each release made public, and tests that it is still there.</description>

  <properties>
    <internal>true</internal>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-demo</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-bench</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Their class files are only read, so their libraries are not needed. -->
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.escapement</groupId>
      <artifactId>escapement-test</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
</project>
