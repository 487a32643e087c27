<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.tidemark</groupId>
    <artifactId>tidemark</artifactId>
    <version>${revision}</version>
  </parent>
  <artifactId>tidemark-it-tests</artifactId>
  <name>Tidemark integration tests</name>
  <description>Conformance, chaos and operations tests with member processes, and the architecture rules.</description>

  <properties>
    <!-- The mirror tests hold the JDK's sources and three copies of them, with their events, in the heap. -->
    <test.heap>2g</test.heap>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-testkit</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-ctl</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-checker</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-tools</artifactId>
    </dependency>
    <dependency>
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-backup-s3</artifactId>
    </dependency>
    <dependency>
      <!-- Makes Maven assemble the installation before the tests that run it. -->
      <groupId>io.tidemark</groupId>
      <artifactId>tidemark-dist</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- The test kit excludes this dependency. -->
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- This module has only tests. -->
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <skipIfEmpty>true</skipIfEmpty>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Writes target/site/jacoco-aggregate, which covers direct dependencies only. -->
      <id>coverage</id>
      <dependencies>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-api</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-cluster-config</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-mvcc</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-watch</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-statemachine</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-raft-core</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-backup</artifactId>
        </dependency>
        <dependency>
          <groupId>io.tidemark</groupId>
          <artifactId>tidemark-server</artifactId>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>report</id>
                <phase>verify</phase>
                <goals>
                  <goal>report-aggregate</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
