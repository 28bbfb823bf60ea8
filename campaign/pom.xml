<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.remora</groupId>
    <artifactId>remora</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>remora-campaign</artifactId>
  <name>Remora campaign</name>
  <description>Random lives of a whole group in the simulator, with callers, an operator, faults and liars</description>

  <!-- Its tests need the ready services and the command, so they are in "tests". -->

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
      <groupId>org.remora</groupId>
      <artifactId>remora-sim-backend</artifactId>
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
      <artifactId>remora-admin</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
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
                  <excludes>
                    <exclude>org.remora:*:*:*:compile</exclude>
                    <exclude>org.remora:*:*:*:runtime</exclude>
                  </excludes>
                  <includes>
                    <include>org.remora:remora-memory-model</include>
                    <include>org.remora:remora-consensus-crash</include>
                    <include>org.remora:remora-consensus-byzantine</include>
                    <include>org.remora:remora-sim-backend</include>
                    <include>org.remora:remora-socket-backend</include>
                    <include>org.remora:remora-group</include>
                    <include>org.remora:remora-admin</include>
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
