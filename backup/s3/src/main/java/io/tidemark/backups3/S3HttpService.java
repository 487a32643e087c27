package io.tidemark.backups3;

import java.security.GeneralSecurityException;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;

/**
 * Creates the SDK's HTTP clients, which also trust the system's CAs and {@code AWS_CA_BUNDLE}.
 *
 * <p>The SDK's credential providers create their own clients, for which it has only settings of the
 * whole JVM. They trust the same CAs if the system property {@code
 * software.amazon.awssdk.http.service.impl} names this class. Tidemark's programs set it, and an
 * application that embeds a member may.
 */
public final class S3HttpService implements SdkHttpService {
  /** Called by the SDK. */
  public S3HttpService() {}

  @Override
  public Apache5HttpClient.Builder createHttpClientBuilder() {
    return Apache5HttpClient.builder().tlsTrustManagersProvider(S3HttpService::trustManagers);
  }

  /**
   * Extends the JVM's choice of this service to the container and instance credential providers,
   * which use {@code HttpURLConnection}, and normally no TLS.
   */
  static void configureUrlConnections() {
    String chosen = SdkSystemSetting.SYNC_HTTP_SERVICE_IMPL.getStringValue().orElse("");
    boolean usesTls =
        Stream.of(
                SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI,
                SdkSystemSetting.AWS_CONTAINER_SERVICE_ENDPOINT,
                SdkSystemSetting.AWS_EC2_METADATA_SERVICE_ENDPOINT)
            .anyMatch(
                url -> url.getStringValue().orElse("").regionMatches(true, 0, "https:", 0, 6));
    if (usesTls && chosen.equals(S3HttpService.class.getName())) {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trustManagers(), null);
        HttpsURLConnection.setDefaultSSLSocketFactory(context.getSocketFactory());
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("the JDK has no TLS provider", e);
      }
    }
  }

  private static TrustManager[] trustManagers() {
    return new TrustManager[] {new S3TrustManager()};
  }
}
