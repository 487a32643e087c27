package io.tidemark.examples.greeter;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;

/** Created anew when a key under {@code /config/greeter/greeting/} changes. */
@RefreshScope
@ConfigurationProperties("greeting")
public class GreetingProperties {
  private String text = "";

  public String getText() {
    return text;
  }

  public void setText(String text) {
    this.text = text;
  }
}
