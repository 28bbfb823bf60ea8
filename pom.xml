<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>org.remora</groupId>
  <artifactId>remora</artifactId>
  <version>${revision}</version>
  <packaging>pom</packaging>
  <name>Remora</name>
  <description>Remote memory agreement: consensus that uses the permissions of RDMA memories</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <modules>
    <module>bom</module>
    <module>tests/support</module>
    <module>memory-model</module>
    <module>runtime</module>
    <module>log</module>
    <module>consensus-crash</module>
    <module>consensus-byzantine</module>
    <module>topology</module>
    <module>sim-backend</module>
    <module>socket-backend</module>
    <module>testing-kit</module>
    <module>checking</module>
    <module>verbs-backend</module>
    <module>migrate</module>
    <module>group</module>
    <module>bench/harness</module>
    <module>bench/subjects</module>
    <module>services/admin</module>
    <module>campaign</module>
    <module>services/store</module>
    <module>services/coordination</module>
    <module>services/ordering</module>
    <module>tests/suites</module>
    <module>apps</module>
    <module>tests</module>
  </modules>

  <properties>
    <!-- The number of this release. The examples and the manual repeat it, and VersionTest compares them. -->
    <remora.release>0.6.0</remora.release>
    <!-- The version of the artifacts. -->
    <revision>${remora.release}</revision>

    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- A fixed time in every jar entry: the same sources give the same jar. -->
    <project.build.outputTimestamp>2027-01-04T00:00:00Z</project.build.outputTimestamp>

    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <jmh.version>1.37</jmh.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <slf4j.version>2.0.20</slf4j.version>
    <relocated.under>shaded.remora</relocated.under>
    <jackson.version>3.3.0</jackson.version>
    <netty.version>4.2.22.Final</netty.version>
    <micrometer.version>1.18.1</micrometer.version>
    <protobuf.version>4.37.1</protobuf.version>
    <grpc.version>1.86.0</grpc.version>

    <!-- Whether "install" omits the command, the benchmarks and the tests; set by the profile "quick". -->
    <install.libraries.only>false</install.libraries.only>
    <!-- Which tests run: the default tier, unless a profile names another. See CONTRIBUTING.md. -->
    <test.profile></test.profile>
    <test.tags></test.tags>
    <test.tags.excluded>integration,search,outside</test.tags.excluded>
    <!-- Set by the profile "gate". -->
    <test.tags.slow></test.tags.slow>
    <!-- Every random choice in a test follows from it. -->
    <remora.test.seed>1</remora.test.seed>
    <!-- The short form of the long tests. The profile "campaign" leaves the numbers to the tests. -->
    <test.sizes>-Dremora.campaign.schedules=100 -Dremora.campaign.kills=6 -Dremora.campaign.rounds=5 -Dremora.campaign.entries=500000</test.sizes>
    <!-- As touch(1) takes it, but for a dot, and short enough to be the beginning of a seed. -->
    <maven.build.timestamp.format>yyMMddHHmmss</maven.build.timestamp.format>
    <skipTests>false</skipTests>
    <!-- In short runs, a second JVM spends most of its time on loading and compiling the same classes. So the default
         tier has two only in the large modules, which the rest of the build waits for. -->
    <test.forks>1</test.forks>
    <!-- JVM options that the tests of one module need. -->
    <test.options></test.options>
    <!-- For what hangs: a busy machine is many times slower than an idle one. -->
    <test.timeout>5 m</test.timeout>
    <test.process.seconds>3000</test.process.seconds>
    <test.heap>1g</test.heap>
    <!-- The JVM's optimising compiler costs short runs more than it gains. -->
    <test.jvm>-XX:+UseSerialGC -XX:TieredStopAtLevel=1</test.jvm>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>6.1.3</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>1.0.1</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-nop</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-simple</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-core</artifactId>
        <version>${micrometer.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>4.7.7</version>
      </dependency>
      <dependency>
        <groupId>tools.jackson.core</groupId>
        <artifactId>jackson-core</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <dependency>
        <!-- Tells the line of a mistake. -->
        <groupId>org.snakeyaml</groupId>
        <artifactId>snakeyaml-engine</artifactId>
        <version>3.2</version>
      </dependency>
      <dependency>
        <groupId>org.jgrapht</groupId>
        <artifactId>jgrapht-core</artifactId>
        <version>1.5.3</version>
      </dependency>
      <dependency>
        <groupId>org.jgrapht</groupId>
        <artifactId>jgrapht-io</artifactId>
        <version>1.5.3</version>
      </dependency>
      <dependency>
        <groupId>org.pcollections</groupId>
        <artifactId>pcollections</artifactId>
        <version>5.0.0</version>
      </dependency>
      <dependency>
        <groupId>org.knowm.xchart</groupId>
        <artifactId>xchart</artifactId>
        <version>4.0.4</version>
      </dependency>
      <dependency>
        <groupId>de.erichseifert.vectorgraphics2d</groupId>
        <artifactId>VectorGraphics2D</artifactId>
        <version>0.13</version>
      </dependency>
      <dependency>
        <groupId>org.ejml</groupId>
        <artifactId>ejml-ddense</artifactId>
        <version>0.46.1</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>2.2.2</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcprov-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <groupId>org.bouncycastle</groupId>
        <artifactId>bcpkix-jdk18on</artifactId>
        <version>${bouncycastle.version}</version>
      </dependency>
      <dependency>
        <!-- Native signature providers, for the command and the tests. The libraries depend on none. -->
        <groupId>software.amazon.cryptools</groupId>
        <artifactId>AmazonCorrettoCryptoProvider</artifactId>
        <version>2.5.0</version>
        <classifier>linux-x86_64</classifier>
      </dependency>
      <dependency>
        <groupId>org.conscrypt</groupId>
        <artifactId>conscrypt-openjdk-uber</artifactId>
        <version>2.10.0</version>
      </dependency>
      <dependency>
        <groupId>com.ibm.disni</groupId>
        <artifactId>disni</artifactId>
        <version>2.1</version>
        <exclusions>
          <!-- The library must not choose its users' logging backend, and only DiSNI's demos parse options. -->
          <exclusion>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-log4j12</artifactId>
          </exclusion>
          <exclusion>
            <groupId>commons-cli</groupId>
            <artifactId>commons-cli</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <!-- Stays at 1.9.3: later versions carry terms of use of their own. -->
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik</artifactId>
        <version>1.9.3</version>
      </dependency>
      <dependency>
        <groupId>net.jqwik</groupId>
        <artifactId>jqwik-api</artifactId>
        <version>1.9.3</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>3.27.7</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>1.5.1</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <!-- Every module is null-marked and tested the same way. -->
  <dependencies>
    <dependency>
      <!-- Not optional: a user's compiler reads the annotations too. -->
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>net.jqwik</groupId>
      <artifactId>jqwik</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-source-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
          <!-- A module that names this plugin gets a private copy of the library ${relocated}, which the application's
               dependency management cannot replace. The sources use the library's own names. The dependency is optional,
               so that applications do not get the library a second time. -->
          <executions>
            <execution>
              <goals>
                <goal>shade</goal>
              </goals>
              <configuration>
                <createDependencyReducedPom>false</createDependencyReducedPom>
                <artifactSet>
                  <includes>
                    <include>${relocated}*:*</include>
                  </includes>
                </artifactSet>
                <relocations>
                  <relocation>
                    <pattern>${relocated}</pattern>
                    <shadedPattern>${relocated.under}.${relocated}</shadedPattern>
                  </relocation>
                </relocations>
                <filters>
                  <filter>
                    <!-- If no class has changed, the input is the output of the previous build. -->
                    <artifact>org.remora:*</artifact>
                    <excludes>
                      <exclude>module-info.class</exclude>
                      <exclude>shaded/**</exclude>
                      <exclude>META-INF/*LICENSE</exclude>
                      <exclude>META-INF/NOTICE</exclude>
                      <exclude>META-INF/maven/${relocated}*/**</exclude>
                      <exclude>META-INF/maven/org.jctools/**</exclude>
                    </excludes>
                  </filter>
                  <filter>
                    <artifact>${relocated}*:*</artifact>
                    <excludes>
                      <exclude>module-info.class</exclude>
                      <exclude>META-INF/MANIFEST.MF</exclude>
                      <exclude>META-INF/INDEX.LIST</exclude>
                      <exclude>META-INF/*.properties</exclude>
                      <exclude>META-INF/native-image/**</exclude>
                      <exclude>META-INF/services/**</exclude>
                      <exclude>META-INF/versions/**</exclude>
                    </excludes>
                  </filter>
                </filters>
                <transformers>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                    <resource>META-INF/LICENSE</resource>
                  </transformer>
                  <transformer implementation="org.apache.maven.plugins.shade.resource.AppendingTransformer">
                    <resource>META-INF/NOTICE</resource>
                  </transformer>
                  <!-- The plugin drops module descriptors. This one lists no packages, so the copy is part of the module. -->
                  <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                    <resource>module-info.class</resource>
                    <file>${project.build.outputDirectory}/module-info.class</file>
                  </transformer>
                </transformers>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
        </plugin>
        <plugin>
          <!-- Writes the version into the POMs that are installed. Maven would leave ${revision} in them. -->
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>flatten-maven-plugin</artifactId>
          <version>1.10.2</version>
          <configuration>
            <flattenMode>resolveCiFriendliesOnly</flattenMode>
            <updatePomFile>true</updatePomFile>
            <outputDirectory>${project.build.directory}</outputDirectory>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>flatten</goal>
              </goals>
              <phase>verify</phase>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>2.9.3</version>
        </plugin>
        <plugin>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>

        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
            <proc>none</proc>
            <!-- The profile "lint" reports them, as errors. -->
            <showWarnings>false</showWarnings>
            <compilerArgs>
              <!-- Code that javac makes for joining strings; that made at run time slows the start of the command. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
          </configuration>
        </plugin>

        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <groups>${test.tags}</groups>
            <excludedGroups>${test.tags.excluded}</excludedGroups>
            <forkCount>${test.forks}</forkCount>
            <reuseForks>true</reuseForks>
            <!-- The native signature providers and AssertJ's proxies would each print a warning. -->
            <argLine>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -Xmx${test.heap} ${test.jvm} ${test.sizes} ${test.options}</argLine>
            <!-- The output of a test class goes to target/surefire-reports. -->
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
            <!-- With -Dtest, most modules have no test of that name. The closing line notices if none has. -->
            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
            <systemPropertyVariables>
              <remora.test.seed>${remora.test.seed}</remora.test.seed>
              <!-- For the command that repeats a failed test. -->
              <build.root>${maven.multiModuleProjectDirectory}</build.root>
              <build.profile>${test.profile}</build.profile>
              <build.sizes>${test.sizes}</build.sizes>
            </systemPropertyVariables>
            <!-- The last resort, for what the time-outs of single tests do not reach (jqwik properties). -->
            <forkedProcessTimeoutInSeconds>${test.process.seconds}</forkedProcessTimeoutInSeconds>
            <trimStackTrace>false</trimStackTrace>
            <properties>
              <!-- A test in a thread of its own can be given up even when it spins. jqwik gets no database, so an
                   earlier failure changes neither the order nor the seeds. -->
              <configurationParameters>
                junit.jupiter.execution.timeout.default = ${test.timeout}
                junit.jupiter.execution.timeout.thread.mode.default = SEPARATE_THREAD
                junit.jupiter.extensions.autodetection.enabled = true
                jqwik.database =
                jqwik.reporting.onlyfailures = true
              </configurationParameters>
            </properties>
          </configuration>
        </plugin>

        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <java>
              <googleJavaFormat>
                <version>2.0.0</version>
              </googleJavaFormat>
            </java>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>check</goal>
              </goals>
              <phase>verify</phase>
            </execution>
          </executions>
        </plugin>

        <!-- Nothing public or protected without Javadoc; javac's own lint asks for every @param as well. -->
        <plugin>
          <artifactId>maven-checkstyle-plugin</artifactId>
          <version>3.6.0</version>
          <dependencies>
            <dependency>
              <groupId>com.puppycrawl.tools</groupId>
              <artifactId>checkstyle</artifactId>
              <version>14.6.0</version>
            </dependency>
          </dependencies>
          <configuration>
            <checkstyleRules>
              <module name="Checker">
                <module name="TreeWalker">
                  <module name="MissingJavadocType">
                    <property name="scope" value="protected"/>
                  </module>
                  <module name="MissingJavadocMethod">
                    <property name="scope" value="protected"/>
                  </module>
                  <module name="JavadocVariable">
                    <property name="accessModifiers" value="public,protected"/>
                  </module>
                </module>
              </module>
            </checkstyleRules>
            <excludes>**/module-info.java</excludes>
            <consoleOutput>true</consoleOutput>
            <violationSeverity>warning</violationSeverity>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>check</goal>
              </goals>
              <phase>verify</phase>
            </execution>
          </executions>
        </plugin>

        <plugin>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>3.8.0</version>
          <executions>
            <execution>
              <id>build</id>
              <goals>
                <goal>enforce</goal>
              </goals>
              <configuration>
                <rules>
                  <requireJavaVersion>
                    <version>[25,)</version>
                  </requireJavaVersion>
                  <requireMavenVersion>
                    <version>[3.10,)</version>
                  </requireMavenVersion>
                  <requirePluginVersions/>
                  <banDuplicatePomDependencyVersions/>
                  <dependencyConvergence/>
                </rules>
              </configuration>
            </execution>
            <execution>
              <!-- The arrows between rooms: what users get with a room is at most memory-model and runtime, unless
                   its POM says otherwise. Its tests may use more. -->
              <id>arrows</id>
              <goals>
                <goal>enforce</goal>
              </goals>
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
                    </includes>
                  </bannedDependencies>
                </rules>
              </configuration>
            </execution>
          </executions>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>test-support</id>
      <activation>
        <file>
          <exists>${basedir}/src/test/java</exists>
        </file>
      </activation>
      <dependencies>
        <dependency>
          <groupId>org.remora</groupId>
          <artifactId>remora-test-support</artifactId>
          <version>${project.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- A build prints the number of tests after each module and at its end, also with -q. -->
      <id>count-tests</id>
      <activation>
        <file>
          <exists>/bin/sh</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>count-tests</id>
                <goals>
                  <goal>exec</goal>
                </goals>
                <phase>test</phase>
                <configuration>
                  <skip>${skipTests}</skip>
                  <executable>sh</executable>
                  <arguments>
                    <argument>${maven.multiModuleProjectDirectory}/.mvn/count-tests</argument>
                    <argument>${maven.build.timestamp}</argument>
                    <argument>${remora.test.seed}</argument>
                    <!-- With a text before it, Maven makes a text of the list. -->
                    <argument>modules: ${session.projects}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A jar with a relocated library is written by every build. It keeps its old time if it has not changed, or all
           modules that use it would be compiled again. -->
      <id>keep-jar-time</id>
      <activation>
        <os>
          <family>unix</family>
        </os>
        <file>
          <exists>${basedir}/src/main/resources/META-INF/THIRD-PARTY.txt</exists>
        </file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <!-- Named here so that it runs first. -->
            <artifactId>maven-shade-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>keep-jar-time</id>
                <goals>
                  <goal>exec</goal>
                </goals>
                <phase>package</phase>
                <configuration>
                  <executable>sh</executable>
                  <workingDirectory>${project.build.directory}</workingDirectory>
                  <arguments>
                    <argument>-c</argument>
                    <argument>if cmp -s "original-$0" "$0"; then touch -r "original-$0" "$0"; fi</argument>
                    <argument>${project.build.finalName}.jar</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The formatter, Checkstyle, javac's warnings, Error Prone and NullAway: ./mvnw -Plint verify
           It has its own directory, because it would find the classes of the usual build up to date and check none. -->
      <id>lint</id>
      <properties>
        <skipTests>true</skipTests>
      </properties>
      <build>
        <directory>${project.basedir}/target/lint</directory>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <proc combine.self="override"/>
              <showWarnings>true</showWarnings>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- "processing": complains of annotations that no processor claims, which is all of them.
                         "this-escape": cannot tell an object that registers itself from a mistake. -->
                    <arg>-Xlint:all,-processing,-this-escape</arg>
                    <arg>-Werror</arg>
                    <!-- Broken Javadoc does not compile. -->
                    <arg>-Xdoclint:accessibility,html,reference,syntax</arg>
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <!-- picocli sets the excluded fields before a command runs. -->
                    <arg>-Xplugin:ErrorProne -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=org.remora -XepOpt:NullAway:ExcludedFieldAnnotations=picocli.CommandLine.Spec,picocli.CommandLine.Mixin,picocli.CommandLine.ParentCommand</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <!-- Tests are compiled into the packages of their module, but they are no part of its API. -->
                    <arg>-Xlint:all,-processing,-exports,-missing-explicit-ctor,-this-escape</arg>
                    <arg>-Werror</arg>
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <!-- Tests may pass null on purpose, and propose without waiting. The excluded path: what JMH generates. -->
                    <arg>-Xplugin:ErrorProne -XepExcludedPaths:.*/generated-test-sources/.* -Xep:NullAway:OFF -Xep:FutureReturnValueIgnored:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
          </plugin>
          <plugin>
            <artifactId>maven-checkstyle-plugin</artifactId>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The build for users: without tests. -->
      <id>quick</id>
      <properties>
        <maven.test.skip>true</maven.test.skip>
        <skipTests>true</skipTests>
        <install.libraries.only>true</install.libraries.only>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <configuration>
              <skip>true</skip>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- With the profile of a tier: without its @Slow tests, as in .ci/run. -->
      <id>gate</id>
      <properties>
        <test.tags.slow>slow,</test.tags.slow>
      </properties>
    </profile>
    <profile>
      <!-- Some of these tests wait for real time-outs, so run one module at a time: ./mvnw -q -T1 -Pintegration verify -->
      <id>integration</id>
      <properties>
        <test.profile>integration</test.profile>
        <test.forks>2</test.forks>
        <test.tags>integration</test.tags>
        <test.tags.excluded>${test.tags.slow}nightly</test.tags.excluded>
        <test.timeout>10 m</test.timeout>
      </properties>
    </profile>
    <profile>
      <id>search</id>
      <properties>
        <test.profile>search</test.profile>
        <test.forks>2</test.forks>
        <test.tags>search</test.tags>
        <test.tags.excluded>${test.tags.slow}nightly,exhaustive</test.tags.excluded>
        <test.timeout>30 m</test.timeout>
        <test.jvm>-XX:+UseSerialGC</test.jvm>
      </properties>
    </profile>
    <profile>
      <!-- The part of this tier that Maven runs. The rest: tests/zookeeper/kazoo, tests/fabric/run and tests/soft-roce/run. -->
      <id>outside</id>
      <properties>
        <test.profile>outside</test.profile>
        <test.forks>2</test.forks>
        <test.tags>outside</test.tags>
        <test.tags.excluded>${test.tags.slow}nightly,soft-roce</test.tags.excluded>
        <test.timeout>30 m</test.timeout>
      </properties>
      <modules>
        <module>tests/zookeeper</module>
        <module>tests/kafka</module>
        <module>tests/migration</module>
      </modules>
    </profile>
    <profile>
      <!-- All tiers in their long form, with a fresh seed: ./mvnw -q -T1 -Pcampaign verify
           Tests count up from the seed; the zeros keep two campaigns apart. -->
      <id>campaign</id>
      <properties>
        <remora.test.seed>${maven.build.timestamp}000000</remora.test.seed>
        <test.profile>campaign</test.profile>
        <test.forks>2</test.forks>
        <test.tags.excluded>exhaustive,soft-roce</test.tags.excluded>
        <test.sizes></test.sizes>
        <test.process.seconds>172800</test.process.seconds>
        <!-- The simulated disks of the campaign's largest runs take most of it. -->
        <test.heap>3g</test.heap>
        <test.timeout>30 m</test.timeout>
        <test.jvm></test.jvm>
      </properties>
      <modules>
        <module>tests/zookeeper</module>
        <module>tests/kafka</module>
        <module>tests/migration</module>
      </modules>
    </profile>
    <profile>
      <!-- Worlds of many millions of states, searched to their end: ./mvnw -q -Pexhaustive verify -->
      <id>exhaustive</id>
      <properties>
        <test.profile>exhaustive</test.profile>
        <test.forks>2</test.forks>
        <test.tags>exhaustive</test.tags>
        <test.tags.excluded></test.tags.excluded>
        <test.timeout>60 m</test.timeout>
        <test.heap>8g</test.heap>
        <test.jvm></test.jvm>
      </properties>
    </profile>
    <profile>
      <!-- See tests/pom.xml. -->
      <id>bench</id>
      <properties>
        <skipTests>true</skipTests>
      </properties>
    </profile>
    <profile>
      <!-- The replicated logs that ours is compared with, and all that they depend on. -->
      <id>peers</id>
      <modules>
        <module>bench</module>
      </modules>
    </profile>
    <profile>
      <!-- What a published module has besides its jar. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <executions>
              <execution>
                <id>licence</id>
                <goals>
                  <goal>copy-resources</goal>
                </goals>
                <phase>process-resources</phase>
                <configuration>
                  <!-- In META-INF itself are the files of the libraries that some jars contain. -->
                  <outputDirectory>${project.build.outputDirectory}/META-INF/licenses/remora</outputDirectory>
                  <resources>
                    <resource>
                      <directory>${maven.multiModuleProjectDirectory}</directory>
                      <includes>
                        <include>LICENSE</include>
                        <include>NOTICE</include>
                      </includes>
                    </resource>
                  </resources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.cyclonedx</groupId>
            <artifactId>cyclonedx-maven-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>makeBom</goal>
                </goals>
                <phase>package</phase>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
