package io.tidemark.clusterconfig.tls;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the log what becomes of a port's certificates.
 *
 * @param port whose they are, such as {@code peer port}
 */
public record LoggingReloadListener(String port) implements CertificateReloader.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(LoggingReloadListener.class);

  @Override
  public void renewed() {
    LOG.atInfo().addKeyValue("listener", port).log("reloaded TLS certificates");
  }

  @Override
  public void kept(String why) {
    LOG.atWarn()
        .addKeyValue("listener", port)
        .addKeyValue("error", why)
        .log("failed to reload TLS certificates; keeping the previous ones");
  }
}
