<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%-5level %logger{0} - %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <root level="${tidemark.log:-OFF}">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
