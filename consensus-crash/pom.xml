<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.remora</groupId>
    <artifactId>remora</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>remora-consensus-crash</artifactId>
  <name>Remora crash consensus</name>
  <description>Consensus that tolerates crashes of processes and memories, and a replicated log on it</description>

  <properties>
    <test.forks>2</test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-memory-model</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-runtime</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-log</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- The tests run in virtual time. -->
      <groupId>org.remora</groupId>
      <artifactId>remora-sim-backend</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-testing-kit</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- As a module this one would not see Micrometer, which it does not require at run time. -->
          <useModulePath>false</useModulePath>
        </configuration>
      </plugin>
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
                    <include>org.remora:remora-runtime</include>
                    <include>org.remora:remora-log</include>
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
