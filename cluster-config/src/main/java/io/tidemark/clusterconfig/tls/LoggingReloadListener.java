package io.tidemark.clusterconfig.tls;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs successful and failed certificate reloads.
 *
 * @param listenerName the port that uses the certificates, such as {@code peer port}
 */
public record LoggingReloadListener(String listenerName) implements CertificateReloader.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(LoggingReloadListener.class);

  @Override
  public void onReloaded() {
    LOG.atInfo().addKeyValue("listener", listenerName).log("reloaded TLS certificates");
  }

  @Override
  public void onReloadFailed(String reason) {
    LOG.atWarn()
        .addKeyValue("listener", listenerName)
        .addKeyValue("error", reason)
        .log("failed to reload TLS certificates; keeping the previous ones");
  }
}
