<configuration>
  <appender name="err" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level %logger{0} %msg%n%ex</pattern>
    </encoder>
  </appender>
  <!-- The tests kill and partition members, so warnings from Ratis are expected. -->
  <logger name="org.apache.ratis" level="ERROR" />
  <root level="WARN">
    <appender-ref ref="err" />
  </root>
</configuration>
