<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>sfo</groupId>
    <artifactId>simple-failover</artifactId>
    <version>0.2.0</version>
  </parent>
  <artifactId>ops-adapters</artifactId>
  <name>Host adapters</name>

  <dependencies>
    <dependency>
      <groupId>sfo</groupId>
      <artifactId>protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>sfo</groupId>
      <artifactId>config</artifactId>
    </dependency>
    <dependency>
      <groupId>net.java.dev.jna</groupId>
      <artifactId>jna</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <properties>
            <!-- those that share a laboratory say so by a lock; "mounts" is who copies all mounts of this host, or must not meet others' -->
            <configurationParameters>${junit.classes.at.once}</configurationParameters>
          </properties>
        </configuration>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <excludedGroups>side-by-side</excludedGroups>
            </configuration>
          </execution>
          <execution>
            <id>side-by-side</id>
            <goals>
              <goal>test</goal>
            </goals>
            <configuration>
              <groups>side-by-side</groups>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
