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

/** Pages that members serve over HTTP, with the TLS that calls have. Blocks. Thread-safe. */
public final class EndpointHttpClient {
  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  private final GlobalOptions options;

  /** Made when it is wanted first, and kept: with it connections are kept too. */
  private @Nullable SSLContext sslContext;

  public EndpointHttpClient(GlobalOptions options) {
    this.options = options;
  }

  /**
   * The text of a page; null when there is none: the member is down, doesn't know the path, or
   * isn't trusted.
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
