package io.tidemark.clusterconfig.model;

import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a standby reaches its source.
 *
 * @param urls the client URLs of the source's members, without credentials; not empty
 * @param caFile the CAs that verify the source; null for those of the operating system
 * @param certFile the client certificate chain; null for none
 * @param keyFile the private key of {@code certFile}; null exactly if that is
 * @param password null unless the standby logs in as {@code user}
 */
public record StandbyConfig(
    List<URI> urls,
    @Nullable Path caFile,
    @Nullable Path certFile,
    @Nullable Path keyFile,
    String user,
    @Nullable Password password) {
  public StandbyConfig {
    urls = List.copyOf(urls);
  }
}
