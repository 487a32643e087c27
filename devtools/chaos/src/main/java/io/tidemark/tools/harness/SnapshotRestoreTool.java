package io.tidemark.tools.harness;

import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Restores a data directory from a snapshot file by running {@code snapshot restore} of {@code
 * tidemarkctl} or {@code etcdutl}. Blocks.
 */
final class SnapshotRestoreTool {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private SnapshotRestoreTool() {}

  static void restore(Product product, MemberSpec spec, Path snapshot) {
    ExternalCommand program =
        product == Product.TIDEMARK
            ? ExternalCommand.of(Product.script("tidemarkctl").toString())
            : EtcdBinaries.etcdutl();
    ExternalCommand.Result result =
        program
            .withArgs("snapshot", "restore", snapshot.toString())
            .withArgs(spec.initialClusterFlags().toArray(String[]::new))
            .run(TIMEOUT);
    if (result.exitCode() != 0) {
      throw new AssertionError("failed to restore " + spec.name() + "\n" + result.describe());
    }
  }
}
