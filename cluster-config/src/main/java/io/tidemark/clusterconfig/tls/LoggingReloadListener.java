package io.tidemark.clusterconfig.tls;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the log what becomes of a port's certificates.
 *
 * @param listenerName whose they are, such as {@code peer port}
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
