package io.tidemark.ctl.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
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
  public @Nullable String get(ClientEndpoint endpoint, String path) {
    if (endpoint.isUnix()) {
      return null; // The JDK's HTTP clients support only TCP.
    }
    int timeoutMillis = (int) options.commandTimeout().toMillis();
    try {
      HttpURLConnection http = open(endpoint, path);
      http.setConnectTimeout(timeoutMillis);
      http.setReadTimeout(timeoutMillis);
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

  private HttpURLConnection open(ClientEndpoint endpoint, String path) throws IOException {
    String scheme = options.usesTls(endpoint) ? "https" : "http";
    URI address = URI.create(scheme + "://" + endpoint.authority() + path);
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
