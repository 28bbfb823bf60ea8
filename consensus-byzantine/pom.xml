<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.remora</groupId>
    <artifactId>remora</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>remora-consensus-byzantine</artifactId>
  <name>Remora Byzantine consensus</name>
  <description>Consensus that tolerates Byzantine processes with n ≥ 2f+1, and its building blocks</description>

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
      <artifactId>remora-consensus-crash</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcprov-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- The simulator, for tests of package-private code. -->
      <groupId>org.remora</groupId>
      <artifactId>remora-sim-backend</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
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
                    <include>org.remora:remora-runtime</include>
                    <include>org.remora:remora-log</include>
                    <include>org.remora:remora-consensus-crash</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The explorer compares the states of replicas by reflection. -->
          <useModulePath>false</useModulePath>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
