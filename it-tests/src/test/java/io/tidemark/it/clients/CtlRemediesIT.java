package io.tidemark.it.clients;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertFails;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.shell;
import static io.tidemark.it.support.Remedies.startWithKey;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows the remedies that the command-line client prints. */
@Tag("long")
@RequiresEtcd37
class CtlRemediesIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  @SuppressWarnings("NullAway.Init")
  private static ProcessCluster cluster;

  /** The key has the value "old" at revision 2, and "value" at revision 3. */
  @BeforeAll
  static void startMember(@TempDir Path directory) throws IOException {
    Path keys = Files.writeString(directory.resolve("keys"), "k".repeat(32));
    cluster =
        CLUSTERS.start(
            ClusterSpec.of(1).flags("--backup-url=archive", "--backup-key-file=" + keys));
    cluster.client(0).put("key", "old").orThrow();
    cluster.client(0).put("key", "value").orThrow();
    Files.copy(keys, cluster.directory().resolve("keys"));
    shell(
        cluster,
        "mkdir bin; ln -s '%s/bin/tidemarkctl' bin/etcdutl; ln -s '%s/etcdctl' bin"
            .formatted(Product.installation(), EtcdBinaries.directory()));
    Await.until(
        "a backup",
        TIMEOUT,
        () ->
            run("tidemarkctl backup restore archive --key-file=keys --latest --output=first.db")
                    .exitCode()
                == 0);
  }

  /** The commands run in a shell. The last column is a regular expression. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '¦',
      textBlock =
          """
          # Command ¦ Remedy ¦ Corrected command ¦ Part of its output
          tidemarkctl get --nonsense ¦ Run 'tidemarkctl get --help' for usage ¦ tidemarkctl get --help ¦ --prefix
          tidemarkctl get k --prefix --from-key ¦ choose one ¦ tidemarkctl get k --prefix && tidemarkctl get k --from-key --limit=1 ¦ ^key.value.key.value.$
          tidemarkctl get key --at=0s --rev=2 ¦ choose one ¦ tidemarkctl get key --at=0s && tidemarkctl get key --rev=2 ¦ ^key.value.key.old.$
          tidemarkctl get key --keys-only --count-only ¦ choose one ¦ tidemarkctl get key --keys-only && tidemarkctl get key --count-only ¦ ^key..1.$
          tidemarkctl get key --at=2026-03-01 ¦ use RFC 3339 with a time zone ¦ tidemarkctl get key --at=$(date -u +%FT%T.%NZ) ¦ ^key.value.$
          tidemarkctl get key --print-value-only -w json ¦ only for `--write-out=simple` ¦ tidemarkctl get key --print-value-only --write-out=simple ¦ ^value.$
          tidemarkctl get key --dial-timeout=5 ¦ needs a duration, such as 5s ¦ tidemarkctl get key --dial-timeout 5s ¦ ^key.value.$
          tidemarkctl get key --debug=maybe ¦ the valid values are true and false ¦ tidemarkctl get key --debug=false ¦ ^key.value.$
          tidemarkctl get key --discovery-srv=a..b ¦ list the members in --endpoints ¦ unset TIDEMARKCTL_ENDPOINTS; tidemarkctl get key --endpoints=$AT ¦ ^key.value.$
          tidemarkctl put binary $(printf '\\377') ¦ put reads a binary value from standard input ¦ printf '\\377' | tidemarkctl put binary && tidemarkctl get binary -w json ¦ "value":"/w=="
          LC_ALL=C $JAVA_CTL put text $(printf '\\303\\251') ¦ set LC_ALL=C.UTF-8 ¦ LC_ALL=C.UTF-8 $JAVA_CTL put text $(printf '\\303\\251') && tidemarkctl get text ¦ text.é.$
          tidemarkctl watch --interactive ¦ run one 'watch KEY' command ¦ ! tidemarkctl watch key --rev=3 -- false ¦ ^PUT.key.value.$
          tidemarkctl history key --limit=1 ¦ raise --limit to see them ¦ tidemarkctl history key --limit=2 ¦ - old. +[+] value.*created +"key". +[+] old
          tidemarkctl revert key ¦ a positive --from-revision, --to-revision or --revision ¦ tidemarkctl revert key --to-revision=2 --dry-run ¦ ^update "key". +- value. +[+] old
          tidemarkctl member retain http://127.0.0.1:1 ¦ see `member list` ¦ tidemarkctl member retain $(tidemarkctl member list | cut -d, -f4) && tidemarkctl member list ¦ started, m0
          tidemarkctl downgrade ¦ validate, enable or cancel ¦ tidemarkctl downgrade validate 0.7 ¦ validate success
          tidemarkctl snapshot save saved.db --data-dir=m0 ¦ use --endpoints instead of --data-dir ¦ unset TIDEMARKCTL_ENDPOINTS; tidemarkctl snapshot save saved.db --endpoints=$AT ¦ Snapshot saved
          tidemarkctl snapshot restore first.db --data-dir=archive ¦ give another directory ¦ tidemarkctl snapshot restore first.db --data-dir=another && ls another/member ¦ metadata
          tidemarkctl snapshot restore first.db --bump-revision=9 ¦ missing [mark-compacted] ¦ tidemarkctl snapshot restore first.db --bump-revision=9 --mark-compacted && ls default.etcd/member ¦ metadata
          tidemarkctl backup list archive ¦ give --key-file to read them ¦ tidemarkctl backup verify archive --key-file=keys && echo verified ¦ verified
          tidemarkctl backup restore archive --key-file=keys --output=x.db ¦ give exactly one of --to-revision, --to-time and --latest ¦ tidemarkctl backup restore archive --key-file=keys --output=x.db --latest && ls x.db ¦ x.db
          etcdutl defrag --data-dir=m0/member ¦ check --data-dir ¦ etcdutl defrag --data-dir=m0 2>&1 ¦ Nothing was changed
          etcdutl defrag --data-dir=m0 ¦ and 'etcdctl defrag' waits for that ¦ etcdctl defrag ¦ Finished defragmenting
          etcdutl hashkv ¦ run 'etcdctl endpoint hashkv' against a running member ¦ etcdctl endpoint hashkv -w json ¦ "hash":\\d+
          etcdutl migrate ¦ run 'etcdctl downgrade enable' ¦ etcdctl downgrade enable 0.7 && etcdctl downgrade cancel ¦ enable success
          etcdutl completion fish ¦ --help lists the commands and options ¦ etcdutl --help ¦ snapshot
          """)
  void theRemedyWorks(String command, String remedy, String corrected, String output) {
    Result error = run(command);
    assertTrue(error.err().contains(remedy), error::describe);
    Result result = run(corrected);
    assertTrue(
        Pattern.compile(output, Pattern.DOTALL).matcher(assertSucceeds(result)).find(),
        result::describe);
    assertHasKey(cluster.client(0));
  }

  @Test
  void etcdsOwnClientChecksThePerformance() {
    assertFails(run("tidemarkctl check perf"), "use etcd's own etcdctl");
    ProcessCluster checked = CLUSTERS.start(ClusterSpec.of(1));
    // The check lasts a minute. Its exit code depends on the speed of the machine.
    Result result =
        EtcdBinaries.etcdctl("--endpoints=" + checked.endpoint(0), "check", "perf")
            .run(TIMEOUT.multipliedBy(3));
    assertTrue(
        result.out().contains("Throughput") && !result.out().contains("too many errors"),
        result::describe);
  }

  @Test
  void etcdsOwnClientMakesAMirror() {
    assertFails(run("tidemarkctl make-mirror"), "use etcd's own etcdctl");
    ProcessCluster mirror = CLUSTERS.start(ClusterSpec.of(1));
    try (ExternalCommand.Running unused =
        EtcdBinaries.etcdctl(
                "--endpoints=" + cluster.endpoint(0), "make-mirror", mirror.endpoint(0))
            .start(mirror.directory().resolve("mirror.log"))) {
      Await.until(
          "the mirror", TIMEOUT, () -> mirror.client(0).get("key").orThrow().getCount() == 1);
      assertHasKey(mirror.client(0));
    }
  }

  @Test
  void aRevertFinishesWithTheEarlierRequestLimit() {
    ProcessCluster other = CLUSTERS.start(ClusterSpec.of(1));
    String value = "v".repeat(100_000);
    other.client(0).put("large", value).orThrow();
    other.client(0).delete("large").orThrow();
    MemberSpec spec = other.member(0).spec();
    other.kill(0);
    other.member(0).setSpec(spec.withFlags("--max-request-bytes=50000"));
    other.restart(0);
    String revert = "revert large --to-revision 2 --plan-dir=" + other.directory();
    assertFails(
        ctl(other, 0, revert),
        "raise --max-request-bytes, and run the command again with --to-revision 2");
    other.kill(0);
    other.member(0).setSpec(spec);
    other.restart(0);
    assertSucceeds(ctl(other, 0, revert));
    assertEquals("large\n" + value + "\n", assertSucceeds(ctl(other, 0, "get large")));
  }

  @Test
  void anUnfinishedRevertIsAbandonedByDeletingItsPlan() throws IOException {
    ProcessCluster other = CLUSTERS.start(ClusterSpec.of(1));
    other.client(0).put("large", "v".repeat(100_000)).orThrow();
    other.client(0).put("large", "small").orThrow();
    other.client(0).delete("large").orThrow();
    other.kill(0);
    other.member(0).setSpec(other.member(0).spec().withFlags("--max-request-bytes=50000"));
    other.restart(0);
    String revert = "revert large --plan-dir=" + other.directory() + " --to-revision ";
    assertFails(ctl(other, 0, revert + 2), "run the command again");
    String notice = ctl(other, 0, revert + "3 --dry-run").err();
    Files.delete(Path.of(notice.replaceFirst("(?s).*or delete (\\S+) to abandon it.*", "$1")));
    assertEquals("", ctl(other, 0, revert + 3).err());
    assertEquals("large\nsmall\n", assertSucceeds(ctl(other, 0, "get large")));
  }

  @Test
  void revisionsReplaceTimesWithEtcdAndItsSnapshots() {
    ProcessCluster etcd = startWithKey(CLUSTERS, ClusterSpec.of(1, Product.ETCD));
    etcd.client(0).delete("key").orThrow();
    assertFails(
        ctl(etcd, 0, "get key --at=1s"), "use get --rev, watch --rev or revert --to-revision");
    assertEquals("key\nvalue\n", assertSucceeds(ctl(etcd, 0, "get key --rev=2")));
    assertTrue(ctl(etcd, 0, "watch key --rev=2 -- false").out().startsWith("PUT\nkey\nvalue\n"));

    Path backup = etcd.directory().resolve("backup.db");
    assertSucceeds(ctl(etcd, 0, "snapshot save " + backup));
    ProcessCluster restored = CLUSTERS.start(ClusterSpec.of(1).restoredFrom(backup));
    assertFails(ctl(restored, 0, "get key --at=1h"), "give a revision instead");
    assertEquals("key\nvalue\n", assertSucceeds(ctl(restored, 0, "get key --rev=2")));
  }

  private static Result run(String command) {
    Path installation = Product.installation();
    return ExternalCommand.of("sh", "-c", command)
        .inDirectory(cluster.directory())
        .env(
            Map.of(
                "PATH",
                    cluster.directory().resolve("bin")
                        + ":"
                        + installation.resolve("bin")
                        + ":"
                        + System.getenv("PATH"),
                "TIDEMARK_JAVA_HOME", ClusterSpec.newestJdk().toString(),
                "TIDEMARKCTL_ENDPOINTS", cluster.endpoint(0),
                "ETCDCTL_ENDPOINTS", cluster.endpoint(0),
                "AT", cluster.endpoint(0),
                "JAVA_CTL",
                    ClusterSpec.newestJdk().resolve("bin/java")
                        + " -cp "
                        + installation.resolve("lib/tidemark.jar")
                        + " io.tidemark.ctl.CtlMain"))
        .run(TIMEOUT);
  }
}
