package io.tidemark.it.harness;

import io.tidemark.it.process.EtcdBinaries;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.process.Product;
import java.nio.file.Path;
import java.time.Duration;

/** Data directories out of snapshot files, made by the product's own command. Blocks. */
final class SnapshotRestoreTool {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private SnapshotRestoreTool() {}

  static void dataDirectory(Product product, MemberSpec spec, Path snapshot) {
    ExternalCommand program =
        product == Product.TIDEMARK
            ? ExternalCommand.of(Product.script("tidemarkctl").toString())
            : EtcdBinaries.etcdutl();
    ExternalCommand.Result ended =
        program
            .with("snapshot", "restore", snapshot.toString())
            .with(spec.founderFlags().toArray(String[]::new))
            .run(LIMIT);
    if (ended.code() != 0) {
      throw new AssertionError("can't restore " + spec.name() + "\n" + ended.all());
    }
  }
}
