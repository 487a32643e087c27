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
  <artifactId>tidemark-values</artifactId>
  <name>Tidemark values</name>
  <description>Shows values and their differences, for the console and for tidemarkctl.</description>

  <dependencies>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>io.github.java-diff-utils</groupId>
      <artifactId>java-diff-utils</artifactId>
    </dependency>
    <dependency>
      <!-- Only the build loads these classes, to extract the descriptors that are shipped. -->
      <groupId>io.kubernetes</groupId>
      <artifactId>client-java-proto</artifactId>
      <version>${kubernetes-proto.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Sets a property to the path of each dependency's jar. -->
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>jar-paths</id>
            <goals>
              <goal>properties</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>kubernetes-descriptors</id>
            <phase>process-classes</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${java.home}/bin/java</executable>
              <arguments>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-cp</argument>
                <argument>${io.kubernetes:client-java-proto:jar}${path.separator}${com.google.protobuf:protobuf-java:jar}</argument>
                <argument>${project.basedir}/src/build/java/ExtractDescriptors.java</argument>
                <argument>${io.kubernetes:client-java-proto:jar}</argument>
                <argument>${project.build.outputDirectory}/io/tidemark/values/kubernetes.binpb</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
