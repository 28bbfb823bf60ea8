<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.remora</groupId>
    <artifactId>remora</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>remora-suites</artifactId>
  <name>Remora conformance suites for the command</name>
  <description>The suites of remora-tests for "remora qualify". The command cannot depend on remora-tests, which tests it</description>

  <properties>
    <!-- Not a library: programs use remora-tests, whose build also checks the style of these sources. -->
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>${install.libraries.only}</maven.install.skip>
    <spotless.skip>true</spotless.skip>
    <checkstyle.skip>true</checkstyle.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-memory-model</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>../src/main/java</sourceDirectory>
  </build>
</project>
