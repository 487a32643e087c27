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
  <artifactId>tidemark-bom</artifactId>
  <packaging>pom</packaging>
  <name>Tidemark BOM</name>
  <description>The versions of the Tidemark artifacts that applications depend on. It manages no third-party version.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-backup-s3</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-jetcd-cache</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-testkit-compat</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.tidemark</groupId>
        <artifactId>tidemark-testkit-shaded</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <!-- The published POM has no parent, whose versions of Netty and gRPC would be imported too. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <flattenMode>ossrh</flattenMode>
          <pomElements>
            <dependencyManagement>interpolate</dependencyManagement>
            <dependencies>remove</dependencies>
            <profiles>remove</profiles>
          </pomElements>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
