package io.tidemark.examples.greeter;

import org.springframework.boot.context.properties.ConfigurationProperties;

/** Updated when a key under {@code /config/greeter/greeting/} changes. */
@ConfigurationProperties("greeting")
public class GreetingProperties {
  private volatile String text = "";

  public String getText() {
    return text;
  }

  public void setText(String text) {
    this.text = text;
  }
}
