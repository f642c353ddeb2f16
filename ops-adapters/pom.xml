<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>sfo</groupId>
    <artifactId>simple-failover</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>ops-adapters</artifactId>
  <name>Host adapters</name>

  <properties>
    <!-- Many of these tests wait for a daemon's timers. -->
    <junit.lanes>6</junit.lanes>
    <c.required.arch/>
  </properties>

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
      <groupId>com.hierynomus</groupId>
      <artifactId>smbj</artifactId>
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
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>preloaded-libraries</id>
            <phase>process-resources</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${project.basedir}/src/main/c/build.sh</executable>
              <arguments>
                <argument>${project.build.outputDirectory}/sfo/ops/server</argument>
                <argument>${c.required.arch}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <properties>
            <configurationParameters>${junit.classes.at.once}</configurationParameters>
          </properties>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- A package is never built without the C libraries -->
    <profile>
      <id>dist</id>
      <properties>
        <c.required.arch>${dist.arch}</c.required.arch>
      </properties>
    </profile>
  </profiles>
</project>
