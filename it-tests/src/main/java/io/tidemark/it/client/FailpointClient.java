package io.tidemark.it.client;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/**
 * The fault points of one member, as gofail serves them. Blocks.
 *
 * @param url where the member listens for them
 */
public record FailpointClient(URI url) {
  private static final int TIMEOUT_MILLIS = 5_000;

  /**
   * Sets what a point does.
   *
   * @param terms in gofail's words
   * @throws IOException when the member doesn't answer, or refuses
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
        throw new IOException(point + " can't be set: " + http.getResponseCode());
      }
    } finally {
      http.disconnect();
    }
  }
}
