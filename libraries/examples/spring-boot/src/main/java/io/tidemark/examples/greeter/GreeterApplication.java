package io.tidemark.examples.greeter;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves a greeting that is configured in the cluster. */
@SpringBootApplication
@EnableConfigurationProperties(GreetingProperties.class)
@RestController
public class GreeterApplication {
  private final GreetingProperties greeting;

  GreeterApplication(GreetingProperties greeting) {
    this.greeting = greeting;
  }

  @GetMapping("/greeting")
  String greet() {
    return greeting.getText();
  }

  public static void main(String[] args) {
    SpringApplication.run(GreeterApplication.class, args);
  }
}
