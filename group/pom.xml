<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.remora</groupId>
    <artifactId>remora</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>remora-group</artifactId>
  <name>Remora group</name>
  <description>Starts the members of a replicated service: the module that applications depend on</description>

  <properties>
    <test.forks>2</test.forks>
    <!-- All replicas must write and accept the same bytes, whichever Jackson their application has. -->
    <relocated>com.fasterxml.jackson</relocated>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-consensus-crash</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-socket-backend</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.remora</groupId>
      <artifactId>remora-migrate</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <!-- For groups with a section "byzantine". -->
      <groupId>org.remora</groupId>
      <artifactId>remora-consensus-byzantine</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- For groups with "transport: rdma". -->
      <groupId>org.remora</groupId>
      <artifactId>remora-verbs-backend</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- For test groups with a seed. -->
      <groupId>org.remora</groupId>
      <artifactId>remora-sim-backend</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- For sparse clusters that are read from a plan. -->
      <groupId>org.remora</groupId>
      <artifactId>remora-topology</artifactId>
      <version>${project.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- Not in the parent's dependencyManagement: the test with Kafka needs Kafka's own version. -->
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>${jackson.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-cbor</artifactId>
      <version>${jackson.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.snakeyaml</groupId>
      <artifactId>snakeyaml-engine</artifactId>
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
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <useModulePath>false</useModulePath>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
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
                    <include>org.remora:remora-consensus-crash</include>
                    <include>org.remora:remora-consensus-byzantine</include>
                    <include>org.remora:remora-socket-backend</include>
                    <include>org.remora:remora-migrate</include>
                    <include>org.remora:remora-verbs-backend</include>
                    <include>org.remora:remora-topology</include>
                    <include>org.remora:remora-sim-backend</include>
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
