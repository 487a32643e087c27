package io.tidemark.it.backup;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.startWithKey;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the remedies for an S3 archive that a member cannot write. */
@Tag("long")
final class S3RemediesIT {
  @RegisterExtension static final ClustersExtension SHARED = ClustersExtension.perClass();

  @SuppressWarnings("NullAway.Init")
  private static S3Server s3;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @BeforeAll
  static void startServer(@TempDir Path directory) {
    s3 = SHARED.register(S3Server.start(directory));
  }

  @ParameterizedTest
  @CsvSource({
    "'', set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    "wrong, check the credentials and their permissions"
  })
  void theBackupStartsWithCorrectCredentials(String secret, String remedy) {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    String url = s3.url("secret-" + secret);
    start(
        cluster, url, Map.of("AWS_SECRET_ACCESS_KEY", secret, "AWS_EC2_METADATA_DISABLED", "true"));
    awaitLog(cluster.member(0), remedy);
    start(cluster, url, Map.of());
    assertRestores(cluster, url);
  }

  @ParameterizedTest
  @CsvSource({
    "s3://typo/bucket?endpoint=, bucket, correct the URL",
    "s3://backups/syntax?host=, syntax, use s3://BUCKET/PREFIX[?endpoint=URL&region=REGION]"
  })
  void theBackupStartsWithACorrectUrl(String wrong, String prefix, String remedy) {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    start(cluster, wrong + s3.endpoint(), Map.of());
    awaitLog(cluster.member(0), remedy);
    String url = s3.url(prefix) + "&region=us-east-1";
    start(cluster, url, Map.of());
    assertRestores(cluster, url);
  }

  @Test
  void theBackupStartsOnceTheBucketExists() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    String url = "s3://later/p?endpoint=" + s3.endpoint();
    start(cluster, url, Map.of());
    awaitLog(cluster.member(0), "create the bucket");
    s3.createBucket("later");
    assertRestores(cluster, url);
  }

  private static void start(ProcessCluster cluster, String url, Map<String, String> overrides) {
    MemberProcess member = cluster.member(0);
    member.kill();
    member.setSpec(
        member
            .spec()
            .withFlags("--backup-url=" + url)
            .withEnvironment(s3.environment())
            .withEnvironment(overrides));
    member.start();
  }

  private void assertRestores(ProcessCluster cluster, String url) {
    Path file = cluster.directory().resolve("backup.db");
    Await.until(
        "a backup",
        TIMEOUT,
        () -> ctl("backup restore " + url + " --latest --output=" + file).exitCode() == 0);
    cluster.kill(0);
    assertHasKey(clusters.start(ClusterSpec.of(1).restoredFrom(file)).client(0));
  }
}
