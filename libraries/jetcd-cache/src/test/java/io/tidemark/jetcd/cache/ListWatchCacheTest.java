package io.tidemark.jetcd.cache;

import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the cache against Tidemark. */
@Tag("slow")
class ListWatchCacheTest extends AbstractListWatchCacheTest {
  @RegisterExtension
  static final TidemarkClusterExtension extension =
      new TidemarkClusterExtension(TidemarkCluster.builder().withAdditionalArgs("--bcrypt-cost=4"));

  @Override
  List<URI> endpoints() {
    return extension.clientEndpoints();
  }

  @Override
  boolean supportsCoalescing() {
    return true;
  }
}
