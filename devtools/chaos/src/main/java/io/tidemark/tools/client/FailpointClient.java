package io.tidemark.tools.client;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/**
 * A blocking client for a member's gofail-compatible failpoint HTTP endpoint.
 *
 * @param url the base URL of the endpoint
 */
public record FailpointClient(URI url) {
  private static final int TIMEOUT_MILLIS = 5_000;

  /**
   * Activates a failpoint.
   *
   * @param terms the action in gofail syntax, such as {@code 1*print}
   * @throws IOException if the member is unreachable or rejects the request
   */
  public void set(String point, String terms) throws IOException {
    HttpURLConnection http = (HttpURLConnection) url.resolve("/" + point).toURL().openConnection();
    http.setRequestMethod("PUT");
    http.setConnectTimeout(TIMEOUT_MILLIS);
    http.setReadTimeout(TIMEOUT_MILLIS);
    http.setDoOutput(true);
    try (var out = http.getOutputStream()) {
      out.write(terms.getBytes(StandardCharsets.UTF_8));
    }
    try {
      if (http.getResponseCode() != HttpURLConnection.HTTP_NO_CONTENT) {
        throw new IOException(
            "failed to set failpoint " + point + ": HTTP " + http.getResponseCode());
      }
    } finally {
      http.disconnect();
    }
  }
}
