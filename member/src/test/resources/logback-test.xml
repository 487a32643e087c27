<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis.server.RaftServer$Division" level="OFF"/>
  <logger name="io.tidemark" level="${tidemark.log:-INFO}"/>
  <root level="${ratis.log:-ERROR}">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
