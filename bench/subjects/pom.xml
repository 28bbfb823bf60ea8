<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.remora</groupId>
    <artifactId>remora</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>remora-bench-subjects</artifactId>
  <name>Remora benchmark subjects</name>
  <description>Remora's own logs as subjects of the benchmark harness, and the failover benchmark</description>

  <properties>
    <!-- Not a library. -->
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.install.skip>${install.libraries.only}</maven.install.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-memory-model</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-consensus-crash</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-consensus-byzantine</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- The liars. -->
      <groupId>org.remora</groupId>
      <artifactId>remora-checking</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-socket-backend</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-group</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-bench-harness</artifactId>
      <version>${project.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>arrows</id>
            <configuration>
              <rules>
                <bannedDependencies>
                  <includes>
                    <include>org.remora:remora-memory-model</include>
                    <include>org.remora:remora-runtime</include>
                    <include>org.remora:remora-log</include>
                    <include>org.remora:remora-consensus-crash</include>
                    <include>org.remora:remora-consensus-byzantine</include>
                    <include>org.remora:remora-sim-backend</include>
                    <include>org.remora:remora-testing-kit</include>
                    <include>org.remora:remora-checking</include>
                    <include>org.remora:remora-socket-backend</include>
                    <include>org.remora:remora-migrate</include>
                    <include>org.remora:remora-group</include>
                    <include>org.remora:remora-bench-harness</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
