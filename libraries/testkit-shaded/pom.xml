<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidemark</groupId>
    <artifactId>tidemark</artifactId>
    <version>${revision}</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>tidemark-testkit-shaded</artifactId>
  <name>Tidemark testkit, shaded</name>
  <description>Clusters inside one JVM, for tests. Its libraries are relocated, so they cannot clash with those of your project.</description>

  <dependencies>
    <dependency>
      <!-- Optional, so that Maven does not also give users the libraries that this jar contains. -->
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-testkit</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- Its native code refers to its classes by name, so it cannot be relocated. -->
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Otherwise a second build would shade the output of the first. -->
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals>
              <goal>shade</goal>
            </goals>
            <configuration>
              <skip>${shade.skip}</skip>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <exclude>org.rocksdb:*</exclude>
                  <exclude>org.slf4j:*</exclude>
                  <!-- Annotations that are not needed at run time. -->
                  <exclude>com.google.android:annotations</exclude>
                  <exclude>com.google.code.findbugs:*</exclude>
                  <exclude>com.google.errorprone:*</exclude>
                  <exclude>com.google.j2objc:*</exclude>
                  <exclude>org.codehaus.mojo:animal-sniffer-annotations</exclude>
                  <exclude>org.jspecify:*</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <!-- Without Netty's native libraries, the testkit uses NIO on every platform. -->
                  <artifact>*:*</artifact>
                  <includes>
                    <include>at/**</include>
                    <include>com/**</include>
                    <include>io/**</include>
                    <include>org/**</include>
                    <include>ratis-version.properties</include>
                    <include>META-INF/NOTICE*</include>
                    <include>META-INF/maven/org.apache.ratis/*/pom.properties</include>
                    <include>META-INF/services/*</include>
                    <include>META-INF/spring.factories</include>
                  </includes>
                  <excludes>
                    <exclude>org/jspecify/**</exclude>
                    <!-- If SLF4J has no backend, Netty would fall back to the project's Log4j. -->
                    <exclude>io/netty/util/internal/logging/Log4J*</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/services/java.security.Provider</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <relocation>
                  <pattern>at.favre.</pattern>
                  <shadedPattern>io.tidemark.shaded.at.favre.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.codahale.</pattern>
                  <shadedPattern>io.tidemark.shaded.com.codahale.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.github.difflib.</pattern>
                  <shadedPattern>io.tidemark.shaded.com.github.difflib.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.google.</pattern>
                  <shadedPattern>io.tidemark.shaded.com.google.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.nimbusds.</pattern>
                  <shadedPattern>io.tidemark.shaded.com.nimbusds.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.grpc.</pattern>
                  <shadedPattern>io.tidemark.shaded.io.grpc.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.netty.</pattern>
                  <shadedPattern>io.tidemark.shaded.io.netty.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.opentelemetry.</pattern>
                  <shadedPattern>io.tidemark.shaded.io.opentelemetry.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.perfmark.</pattern>
                  <shadedPattern>io.tidemark.shaded.io.perfmark.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>io.prometheus.</pattern>
                  <shadedPattern>io.tidemark.shaded.io.prometheus.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.apache.ratis.</pattern>
                  <shadedPattern>io.tidemark.shaded.org.apache.ratis.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.bouncycastle.</pattern>
                  <shadedPattern>io.tidemark.shaded.org.bouncycastle.</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>org.snakeyaml.</pattern>
                  <shadedPattern>io.tidemark.shaded.org.snakeyaml.</shadedPattern>
                </relocation>
                <relocation>
                  <!-- RatisVersion must read these files of the shaded Ratis, and not of the user's. -->
                  <pattern>META-INF/maven/org.apache.ratis/</pattern>
                  <shadedPattern>META-INF/io.tidemark.shaded/ratis/</shadedPattern>
                  <rawString>true</rawString>
                </relocation>
                <relocation>
                  <!-- Without this file, Ratis logs a warning at each start. -->
                  <pattern>^ratis-version.properties$</pattern>
                  <shadedPattern>META-INF/io.tidemark.shaded/ratis/version.properties</shadedPattern>
                  <rawString>true</rawString>
                </relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer" />
                <transformer implementation="org.apache.maven.plugins.shade.resource.ApacheNoticeResourceTransformer">
                  <projectName>Tidemark</projectName>
                  <inceptionYear>2026</inceptionYear>
                  <organizationName>The Tidemark authors</organizationName>
                  <organizationURL>${project.url}</organizationURL>
                  <addHeader>false</addHeader>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE</resource>
                  <file>${project.basedir}/../../LICENSE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/THIRD-PARTY.txt</resource>
                  <file>${project.build.directory}/notices/THIRD-PARTY.txt</file>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>dist</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>license-maven-plugin</artifactId>
          </plugin>
          <plugin>
            <!-- This module has no sources of its own. -->
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <executions>
              <execution>
                <phase>verify</phase>
                <goals>
                  <goal>attach-artifact</goal>
                </goals>
                <configuration>
                  <artifacts>
                    <artifact>
                      <file>${project.basedir}/../testkit/target/tidemark-testkit-${project.version}-sources.jar</file>
                      <classifier>sources</classifier>
                    </artifact>
                    <artifact>
                      <file>${project.basedir}/../testkit/target/tidemark-testkit-${project.version}-javadoc.jar</file>
                      <classifier>javadoc</classifier>
                    </artifact>
                  </artifacts>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
