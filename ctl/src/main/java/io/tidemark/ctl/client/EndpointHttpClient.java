package io.tidemark.ctl.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP GET requests to members, with the same TLS settings as gRPC. Blocking and thread-safe.
 */
public final class EndpointHttpClient {
  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  private final GlobalOptions options;

  /** Created lazily and cached, so that HTTPS connections can be reused. */
  private @Nullable SSLContext sslContext;

  public EndpointHttpClient(GlobalOptions options) {
    this.options = options;
  }

  /**
   * Returns the response body, truncated to 8 MiB, or null if the member is unreachable, is not
   * trusted or does not respond with 200 OK.
   */
  public @Nullable String get(ClientEndpoint clientEndpoint, String path, Duration timeout) {
    try {
      HttpURLConnection http = open(clientEndpoint, path);
      http.setConnectTimeout((int) timeout.toMillis());
      http.setReadTimeout((int) timeout.toMillis());
      if (http.getResponseCode() != HttpURLConnection.HTTP_OK) {
        return null;
      }
      try (InputStream in = http.getInputStream()) {
        return new String(in.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
      }
    } catch (IOException e) {
      return null;
    }
  }

  private HttpURLConnection open(ClientEndpoint clientEndpoint, String path) throws IOException {
    String scheme = options.usesTls(clientEndpoint) ? "https" : "http";
    URI address = URI.create(scheme + "://" + clientEndpoint.authority() + path);
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection();
    if (http instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(sslContext().getSocketFactory());
      if (options.insecureSkipTlsVerify) {
        https.setHostnameVerifier((host, session) -> true);
      }
    }
    return http;
  }

  private synchronized SSLContext sslContext() {
    if (sslContext == null) {
      sslContext = ClientSslContextFactory.forHttp(options);
    }
    return sslContext;
  }
}
