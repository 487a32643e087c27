package io.tidemark.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.ctl.CtlMain;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tidemarkctl history}, {@code get --at} and {@code revert}. */
@Tag("clients")
final class HistoryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:]{8}\\.\\d{3}Z");

  private static final int LARGEST_VALUE = 1_572_864 - 24;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;
  private String endpoint = "";

  @BeforeEach
  void assumeTidemark() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
  }

  private MemberClient use(TidemarkMember member) {
    endpoint = member.clientEndpoint().toString();
    return clustersExtension.register(MemberClient.connect(member.clientEndpoint().getPort()));
  }

  private Result run(String arguments) {
    return TidemarkctlRunner.of(commandLine(arguments)).run();
  }

  private String[] commandLine(String arguments) {
    String plans =
        arguments.startsWith("revert") ? " --plan-dir=" + directory.resolve("plans") : "";
    return ("--endpoints=" + endpoint + " " + arguments + plans).split(" ", -1);
  }

  private String ctl(String arguments) {
    Result result = run(arguments);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  private String error(String arguments) {
    Result result = run(arguments);
    return result.exitCode() + " " + result.err().strip();
  }

  private static String maskTimes(String text) {
    return TIME.matcher(text).replaceAll("TIME").replaceAll(" +", " ");
  }

  /** Returns a time after all earlier writes and before all later ones. */
  private static String mark() {
    long now = System.currentTimeMillis();
    Await.until("the next millisecond", TIMEOUT, () -> System.currentTimeMillis() > now);
    return TimeArgument.format(now);
  }

  @Test
  @Tag("long")
  void everyMemberKnowsWhoChangedAKeyAndWhen() {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withNodes(3).withAdditionalArgs("--bcrypt-cost=4").start()) {
      use(cluster.member(0));
      String empty = mark();
      ctl("put k 1");
      String first = mark();
      String lease = ctl("lease grant 100").split(" ", -1)[1];
      ctl("put k 2 --lease=" + lease);
      ctl("lease keep-alive --once " + lease); // the leader has then started the TTL
      cluster.leaseClock().advance(Duration.ofSeconds(101));
      Await.until("the expiry", TIMEOUT, () -> ctl("get k").isEmpty());
      for (String command :
          List.of(
              "user add root:p", "user grant-role root root", "user add ann:p", "auth enable")) {
        ctl(command);
      }
      ctl("--user=root:p put k 3");
      ctl("--user=root:p del k");

      String history = ctl("--user=root:p history k");
      assertEquals(
          """
          REVISION TIME USER CHANGE KEY
          6 TIME "root" deleted "k"
           - 3
          5 TIME "root" created "k"
           + 3
          4 TIME - expired "k"
           - 2
          3 TIME - updated "k"
           - 1
           + 2
           # with lease %s
          2 TIME - created "k"
           + 1
          """
              .formatted(lease),
          maskTimes(history));
      List<String> times = TIME.matcher(history).results().map(MatchResult::group).toList();
      assertTrue(empty.compareTo(times.get(4)) < 0 && times.get(4).compareTo(first) <= 0, history);
      for (TidemarkMember member : cluster.members()) {
        use(member);
        assertEquals(history, ctl("--user=root:p history k"));
        assertEquals("k\n1\n", ctl("--user=root:p get k --at " + first));
      }
      assertEquals("", ctl("--user=root:p get k --at " + empty));
      assertEquals(
          "REVISION TIME USER CHANGE KEY\n5 TIME \"root\" created \"k\"\n6 TIME \"root\" deleted \"k\"\n",
          maskTimes(ctl("--user=root:p history --prefix k --by root --keys-only")));
      assertEquals(
          "1 Error: etcdserver: permission denied", error("--user=ann:p history --prefix k"));
      assertEquals("1 Error: etcdserver: permission denied", error("--user=ann:p history k"));
      assertEquals(
          "1 Error: etcdserver: permission denied", error("--user=ann:p get k --at " + first));
      assertEquals("1 Error: etcdserver: user name is empty", error("get k --at " + first));

      ctl("--user=root:p compaction 4");
      assertEquals(
          "1 Error: no revision is known for "
              + first
              + ": it has been compacted, or is from etcd; the oldest available time is "
              + times.get(2),
          error("--user=root:p get k --at " + first));
      assertEquals(
          "1 Error: no revision is known for TIME: it is in the future; the member's clock shows TIME",
          maskTimes(error("--user=root:p get k --at 2999-01-01T00:00:00+01:00")));
    }
  }

  @Test
  void rejectsInvalidArguments() {
    endpoint = "127.0.0.1:1";
    assertEquals(
        "128 Error: invalid time \"2026-03-01\": use RFC 3339 with a time zone, such as 2026-03-01T09:30:00Z, or a duration ago, such as 10m",
        error("get k --at 2026-03-01"));
    assertEquals(
        "128 Error: `--at` and `--rev` cannot be set at the same time, choose one",
        error("get k --at 1m --rev 2"));
    for (String options :
        List.of(
            "",
            " --to-revision -1",
            " --to-revision 2 --to-time 1m",
            " --revision 2 --to-revision 1")) {
      assertEquals(
          "128 Error: give one of --since, --to-time, or a positive --from-revision, --to-revision or --revision",
          error("revert /" + options));
    }
    for (String options : List.of("--to-revision 2", "--prefix --revision 2")) {
      assertEquals("128 Error: give a key, or a prefix with --prefix", error("revert " + options));
    }
  }

  @Test
  void revertWritesGuardedRevisionsThatWatchersSee() {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withAdditionalArgs("--max-txn-ops=8").start()) {
      MemberClient client = use(cluster.member(0));
      assertGuardedRevert(client, () -> "--to-time=" + mark());
      assertRevertsADeletion(client, 200, 10);
      // These puts are within a few bytes of the limit.
      assertRevertsADeletion(client, 2, LARGEST_VALUE);
      assertKeepsConcurrentChanges(client, 10);
      assertKeepsConcurrentChanges(client, LARGEST_VALUE);
      for (int i = 0; i < 120; i++) {
        client.put("k", "v" + i).orThrow();
      }
      assertEquals(1 + 120, ctl("history k --limit 0 --keys-only").lines().count());
      assertEquals("0 There are older versions; raise --limit to see them.", error("history k"));
    }
  }

  @Test
  void aChangeIsFoundWithoutItsKeyAndUndone() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      MemberClient client = use(cluster.member(0));
      ctl("put /svc/db {\"db\":{\"host\":\"db1\",\"pool\":20}}");
      String since = mark();
      ctl("put /svc/db {\"db\":{\"host\":\"db2\",\"pool\":20}}");
      ctl("put /svc/noise/1 x");
      ctl("put /svc/db-replica \033[2J");
      assertEquals(
          """
          REVISION TIME USER CHANGE KEY
          3 TIME - updated "/svc/db"
           db:
           - host: db1
           + host: db2
          5 TIME - created "/svc/db-replica"
           + \\x1b[2J
          """,
          maskTimes(ctl("history --prefix /svc/ --exclude /svc/noise/ --since " + since)));
      assertEquals(
          "0 There are later changes; raise --limit to see them.",
          error("history --prefix /svc/ --limit 3"));

      assertEquals(
          "0 This covers only the key \"/svc/\"; add --prefix for the keys that begin with it.",
          error("revert /svc/ --to-revision 2"));
      assertTrue(ctl("revert /svc/db --to-revision 2").endsWith("\nReverted 1 key\n"));
      assertEquals("/svc/db\n\n/svc/db-replica\n\n", ctl("get --prefix /svc/db --keys-only"));

      List.of("/a", "/b", "/c", "/d").forEach(key -> ctl("put /t" + key + " 1"));
      long deletion =
          client
              .delete(
                  DeleteRangeRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("/t/"))
                      .setRangeEnd(ByteString.copyFromUtf8("/t0"))
                      .build())
              .orThrow()
              .getHeader()
              .getRevision();
      List.of("put /t/b 2", "put /t/c 2", "del /t/c", "put /t/e 2").forEach(this::ctl);
      assertEquals(
          "create \"/t/d\"\n    + 1\nRevision 11: 1 key to change, 0 skipped\n",
          ctl("revert /t/d --dry-run --revision " + deletion));
      assertEquals(
          new Result(
              1,
              """
              skip "/t/b": it has changed since
              skip "/t/c": it has changed since
              create "/t/a"
                  + 1
              create "/t/d"
                  + 1
              Revision 11: 2 keys to change, 2 skipped
              Reverted 2 keys
              """,
              "To discard the later changes of a key as well, run: revert KEY --to-revision 10\n"
                  + "Error: 2 keys had to be skipped; see the lines that start with \"skip\"\n"),
          run("revert --revision " + deletion));
      assertEquals("1\n2\n1\n2\n", ctl("get --prefix /t/ --print-value-only"));
      assertTrue(
          run("revert --revision " + deletion).out().endsWith("0 keys to change, 2 skipped\n"));
      assertTrue(
          ctl("revert /t/a --revision " + deletion).endsWith("0 keys to change, 0 skipped\n"));

      ctl("compaction " + deletion);
      assertEquals(
          "0 The changes before revision 11 (TIME) have been compacted.",
          maskTimes(error("history --prefix /t/ --since 10m")));
      for (long revision : List.of(deletion - 1, deletion)) {
        assertEquals(
            "1 Error: etcdserver: mvcc: required revision has been compacted",
            error("revert --revision " + revision));
      }
      assertEquals(
          "1 Error: etcdserver: mvcc: required revision is a future revision",
          error("revert --revision 99"));
    }
  }

  /** Runs random changes and selections against a model, which reads the listing of history. */
  @Test
  void revertUndoesWhatHistoryLists() {
    long seed = Long.getLong("it.seed", 1);
    Random random = new Random(seed);
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      MemberClient client = use(cluster.member(0));
      for (int round = 0; round < 25; round++) {
        long first = client.put("/other", "").orThrow().getHeader().getRevision() + 1;
        for (int i = 0; i < 12; i++) {
          String key = "/r/" + "ab".charAt(random.nextInt(2)) + "/" + random.nextInt(4);
          if (random.nextInt(3) == 0) {
            ctl("del " + key);
          } else {
            client.put(key, round + "." + i).orThrow();
          }
        }
        String selection =
            "--prefix /r/ --from-revision "
                + (first + random.nextInt(3))
                + (random.nextBoolean()
                    ? " --until-revision " + (first + 2 + random.nextInt(9))
                    : "")
                + (random.nextInt(3) == 0 ? " --exclude /r/a/" : "")
                + (random.nextInt(3) == 0 ? " --match [13]$" : "")
                + (random.nextInt(3) == 0 ? " --deleted" : "");
        Map<String, String> expected = contents("");
        Set<String> listed = new HashSet<>();
        for (String row : ctl("history --keys-only " + selection).lines().skip(1).toList()) {
          String key = row.split("\"", -1)[1];
          assertTrue(!selection.contains("--deleted") || !contents("").containsKey(key), row);
          if (listed.add(key)) {
            long before = Long.parseLong(row.split(" ", -1)[0]) - 1;
            expected.compute(key, (same, now) -> contents(" --rev " + before).get(key));
          }
        }
        ctl("revert " + selection);
        assertEquals(expected, contents(""), "seed " + seed + ": " + selection);
      }
    }
  }

  @Test
  void revertTakesACompactedStateFromABackup() throws IOException {
    Path archive = directory.resolve("archive");
    try (TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withNodes(1)
            .withAdditionalArgs("--backup-url=" + archive, "--backup-interval=100ms")
            .start()) {
      MemberClient client = use(cluster.member(0));
      Await.until("the first backup", TIMEOUT, () -> run("backup list " + archive).exitCode() == 0);
      // More than a page of the snapshot's keys.
      List.of("a/1", "a/2", "a/3", "b/1")
          .forEach(key -> client.put(key, key.repeat(200_000)).orThrow());
      String before = mark();
      ctl("put a/4 later");
      Path file = directory.resolve("snapshot.db");
      ctl("snapshot save " + file);
      ctl("del a/1");
      ctl("put a/3 changed");
      ctl("put a/5 new");
      ctl("del b/1");
      ctl("compaction 10");
      Await.until(
          "the backup",
          TIMEOUT,
          () -> ctl("backup list -w json " + archive).contains("\"to_revision\":10"));

      String snapshot = "revert --prefix a/ --from-snapshot " + file;
      assertEquals(
          List.of("create a/1", "update a/3", "delete a/5"), actions(snapshot + " --dry-run"));
      assertEquals(List.of("create a/1"), actions(snapshot + " --dry-run --deleted"));
      assertEquals(
          List.of("delete a/5"), actions(snapshot + " --dry-run --exclude a/1 --match [15]"));
      assertEquals(
          "1 Error: the snapshot has the revisions from 1 to 6, but not 7",
          error(snapshot + " --to-revision 7"));
      assertEquals(
          List.of("delete a/4"),
          actions("revert a/4 --dry-run --to-revision 5 --from-snapshot " + file));

      assertEquals(
          List.of("create a/1", "update a/3", "delete a/4", "delete a/5"),
          actions("revert --prefix a/ --from-backup " + archive + " --to-time " + before));
      assertEquals(List.of(), actions(snapshot + " --to-revision 5"));
      assertEquals("a/1".repeat(200_000) + "\n", ctl("get a/1 --print-value-only"));
      assertEquals("", ctl("get b/1"));
      try (Stream<Path> left = Files.list(directory.resolve("plans"))) {
        assertEquals(List.of(), left.toList());
      }
    }
  }

  private List<String> actions(String revert) {
    return ctl(revert)
        .lines()
        .filter(line -> line.matches("[a-z]+ \".*"))
        .map(line -> line.replace("\"", ""))
        .toList();
  }

  private Map<String, String> contents(String options) {
    List<String> lines = ctl("get --prefix /r/" + options).lines().toList();
    Map<String, String> contents = new TreeMap<>();
    for (int i = 0; i < lines.size(); i += 2) {
      contents.put(lines.get(i), lines.get(i + 1));
    }
    return contents;
  }

  @Test
  void keysReturnInTheOrderOfTheirCreationAndSecretsStayHidden() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      MemberClient client = use(cluster.member(0));
      String secret = "{\"kind\":\"Secret\",\"apiVersion\":\"v1\",\"data\":{\"a\":\"PRIVATE\"}}";
      List.of("put /z owner", "put /m " + secret, "put /a dependent", "put /z changed")
          .forEach(this::ctl);
      String since = mark();
      List.of("del /a", "del /m", "put /z terminating", "del /z").forEach(this::ctl);
      String until = mark();
      ctl("put /unrelated 1");

      String selection = " --prefix / --since " + since + " --until " + until;
      String encoded = Base64.getEncoder().encodeToString(secret.getBytes(UTF_8));
      for (String command : List.of("history", "revert --dry-run")) {
        assertFalse(ctl(command + selection).contains("PRIVATE"));
        assertFalse(ctl(command + selection + " -w json").contains(encoded));
        assertTrue(ctl(command + selection + " --show-secrets").contains("PRIVATE"));
        assertTrue(ctl(command + selection + " --show-secrets -w json").contains(encoded));
      }
      JsonObject listing =
          JsonParser.parseString(ctl("history -w json" + selection)).getAsJsonObject();
      assertEquals(4, listing.getAsJsonArray("versions").size());
      JsonObject plan =
          JsonParser.parseString(ctl("revert --dry-run -w json" + selection)).getAsJsonObject();
      assertEquals(3, plan.get("to_change").getAsInt());
      assertEquals(
          "L3o=", plan.getAsJsonArray("changes").get(0).getAsJsonObject().get("key").getAsString());

      try (WatchProbe watch = client.watch().create("/", "0", 11)) {
        ctl("revert" + selection);
        assertEquals(
            List.of("PUT /z changed 0", "PUT /m " + secret + " 0", "PUT /a dependent 0"),
            watch.awaitEvents(watch.awaitCreated(0).getWatchId(), 3).stream()
                .map(HistoryIT::describe)
                .toList());
      }
      assertEquals("1\n", ctl("get /unrelated --print-value-only"));

      List.of("del /a", "put /z 2", "put /y 1", "compaction 14").forEach(this::ctl);
      for (String key : List.of("/a", "/z")) {
        assertTrue(
            error("history " + key)
                .startsWith("0 The changes before revision 14 have been compacted."));
      }
      assertEquals("0 ", error("history /y"));
      assertTrue(error("history /y --since 1h").contains("have been compacted"));
      assertEquals("0 ", error("history /z --since " + mark()));
      ctl("put /y 2");
      ctl("revert /y --from-revision 15 --until 2999-01-01T00:00:00Z");
      assertEquals("1\n", ctl("get /y --print-value-only"));
      assertEquals(1, run("revert --prefix / --deleted --from-revision 12").exitCode());
    }
  }

  @Test
  void resumedRevertRemembersTheKeysThatItSkips() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      use(cluster.member(0));
      List.of("put /a 1", "put /b 1", "del --prefix /", "put /b 2").forEach(this::ctl);
      Runnable compaction = () -> List.of("put /c 1", "compaction 6").forEach(this::ctl);
      runWithConcurrentWrites("revert --revision 4", Map.of("to change", compaction));
      Result resumed = run("revert --revision 4 --force");
      assertEquals(1, resumed.exitCode());
      assertTrue(
          resumed.out().startsWith("skip \"/b\": it has changed since\n"), resumed::describe);
      assertEquals("1\n2\n1\n", ctl("get --prefix / --print-value-only"));
    }
  }

  @Test
  void dependentsOfDependentsFollowInOneLaterTransaction() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      MemberClient client = use(cluster.member(0));
      String object =
          "{\"apiVersion\":\"v1\",\"kind\":\"K\",\"metadata\":{\"uid\":\"%s\",\"ownerReferences\":[%s]}}";
      List<String> uids = List.of("a", "b", "aa", "aaa", "bb", "bbb");
      for (String uid : uids) {
        String owner = uid.length() == 1 ? "" : "{\"uid\":\"" + uid.substring(1) + "\"}";
        ctl("put /" + uid + " " + object.formatted(uid, owner));
      }
      ctl("del --prefix /");
      ctl("revert --revision 8");
      assertEquals(
          List.of(9L, 9L, 9L, 10L, 9L, 10L),
          uids.stream()
              .map(uid -> client.get("/" + uid).orThrow().getKvs(0).getModRevision())
              .toList());
    }
  }

  @Test
  void returnToARevisionCreatesNoKeyWhoseDeletionACompactionMayHide() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      use(cluster.member(0));
      List.of("put /a 1", "put /b 1", "del --prefix /").forEach(this::ctl);
      List<String> writes = List.of("put /b other", "del /b", "put /c 1", "compaction 7");
      String revert = "revert --prefix / --to-revision 3";
      Result result =
          runWithConcurrentWrites(revert, Map.of("to change", () -> writes.forEach(this::ctl)));
      assertEquals(1, result.exitCode());
      assertTrue(result.err().endsWith("--to-revision 3 --force\n"), result::describe);
      assertEquals("/c\n1\n", ctl("get --prefix /"));
    }
  }

  @Test
  @Tag("long")
  void aPlanIsNotReplacedByOneWithFewerKeys() {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder().withAdditionalArgs("--max-txn-ops=2").start()) {
      use(cluster.member(0));
      List.of(
              "put /a 1",
              "put /b 1",
              "put /c 1",
              "del --prefix /",
              "user add root:p",
              "user grant-role root root",
              "user add ann:p",
              "role add ann",
              "role grant-permission ann readwrite /a",
              "role grant-permission ann readwrite /c",
              "user grant-role ann ann")
          .forEach(this::ctl);
      Map<String, Runnable> interruption = Map.of("to change", () -> ctl("auth enable"));
      assertEquals(1, runWithConcurrentWrites("revert --revision 5", interruption).exitCode());

      String refusal = error("revert --revision 5 --user=ann:p");
      assertTrue(refusal.startsWith("1 Error: an unfinished revert of this revision has"), refusal);
      ctl("compaction 5 --user=root:p");
      ctl("revert --revision 5 --user=root:p");
      assertEquals("/a\n1\n/b\n1\n/c\n1\n", ctl("get --prefix / --user=root:p"));
    }
  }

  @Test
  @Tag("long")
  void aRevertDoesNotWriteThePlanOfAnotherRun() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      use(cluster.member(0));
      List.of("put /a 1", "del /a", "user add root:p", "user grant-role root root")
          .forEach(this::ctl);
      Runnable otherRun =
          () -> {
            ctl("put /other 1");
            runWithConcurrentWrites(
                "revert --revision 3", Map.of("to change", () -> ctl("auth enable")));
            ctl("auth disable --user=root:p");
          };
      Result result = runWithConcurrentWrites("revert --revision 3", Map.of("to change", otherRun));
      assertTrue(result.err().startsWith("Error: another run of this revert"), result::describe);
      assertEquals("", ctl("get /a"));
      ctl("revert --revision 3");
      assertEquals("/a\n1\n", ctl("get /a"));
    }
  }

  @Test
  void revertNeedsNoHistoryOnceItWrites() throws IOException {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      MemberClient client = use(cluster.member(0));
      long target = 0;
      for (int i = 100; i < 400; i++) {
        target = client.put("/a/" + i, "old").orThrow().getHeader().getRevision();
      }
      String before = ctl("get --prefix /a/");
      String revert = "revert --force --prefix /a/ --to-time " + mark();
      ctl("del /a/100 /a/390");
      List.of("/a/0", "/a/101", "/a/399", "/a/new").forEach(key -> ctl("put " + key + " new"));

      Path plans = Files.createFile(directory.resolve("plans"));
      String damaged = ctl("get --prefix /a/");
      assertTrue(
          error(revert).endsWith("set --plan-dir to a writable directory with enough space"));
      assertEquals(damaged, ctl("get --prefix /a/"));
      Files.delete(plans);

      // The history is compacted before the first write. The conflict on /a/100 is printed after
      // the first transaction, and enabling authentication then fails the second.
      List.of("user add root:p", "user grant-role root root").forEach(this::ctl);
      Result interrupted =
          runWithConcurrentWrites(
              revert,
              Map.of(
                  "From revision",
                  () ->
                      client
                          .compact(
                              client.put("/a/100", "other").orThrow().getHeader().getRevision())
                          .orThrow(),
                  "not reverted",
                  () -> ctl("auth enable")));
      assertEquals(
          "Error: etcdserver: user name is empty; at least 125 of 293 keys were reverted; to continue, run the command again with --to-revision "
              + target
              + " instead of --to-time\n",
          interrupted.err());
      ctl("--user=root:p auth disable");
      ctl("del /a/102"); // it is absent again, as when the plan was saved

      File plan = Objects.requireNonNull(plans.toFile().listFiles())[0];
      assertEquals(
          "1 A revert of these keys is unfinished. Finish it with --to-revision "
              + target
              + ", or delete "
              + plan
              + " to abandon it.\nError: etcdserver: mvcc: required revision has been compacted",
          error("revert --prefix /a/ --to-revision 2"));
      assertTrue(
          ctl(revert + " --dry-run")
              .endsWith(" to " + target + ": 293 keys to change, 0 skipped\n"));
      Result resumed = run("revert --force --prefix /a/ --to-revision " + target);
      assertEquals(1, resumed.exitCode());
      assertTrue(
          resumed
              .out()
              .endsWith(
                  " 0 skipped\nnot reverted \"/a/100\": changed by another client\n"
                      + "not reverted \"/a/102\": changed by another client\nReverted 291 keys\n"),
          resumed::describe);
      assertEquals(
          before.replace("/a/100\nold", "/a/100\nother").replace("/a/102\nold\n", ""),
          ctl("get --prefix /a/"));

      assertEquals(
          "1 Error: etcdserver: mvcc: required revision has been compacted",
          error("revert --prefix /a/ --to-revision " + target));
      assertEquals(0, Objects.requireNonNull(plans.toFile().list()).length);
    }
  }

  @Test
  @Tag("long")
  void revertsMoreThanAPageOrATransactionHolds() {
    try (TidemarkCluster cluster = TidemarkCluster.builder().start()) {
      MemberClient client = use(cluster.member(0));
      assertRevertsADeletion(client, 70, 400_000);
      assertRevertsADeletion(client, 3_000, 10);
    }
  }

  @Test
  @Tag("long")
  @RequiresEtcd37
  void etcdSupportsOnlyRevertingToARevision() {
    ProcessCluster etcd = clustersExtension.start(ClusterSpec.of(1, Product.ETCD));
    endpoint = etcd.endpoint(0);
    assertGuardedRevert(etcd.client(0), () -> "--to-revision=7");
    assertRevertsADeletion(etcd.client(0), 300, 10);
    for (String command :
        List.of(
            "history k",
            "history --prefix k",
            "revert --revision 2",
            "get k --at 1s",
            "revert --prefix / --to-time 1s")) {
      assertEquals(
          "4 Error: the server does not record the times and the changes of revisions; with etcd, use get --rev, watch --rev or revert --to-revision",
          error(command));
    }

    Path file = directory.resolve("etcd.db");
    ctl("snapshot save " + file);
    endpoint = clustersExtension.start(ClusterSpec.of(1).restoredFrom(file)).endpoint(0);
    assertEquals(
        "0 Revisions before the compact revision or from etcd have no time and no user.",
        error("history /a/same"));
    assertEquals(
        "1 Error: no revision is known for TIME: revisions from etcd have no time; give a revision instead",
        maskTimes(error("get k --at 1s")));

    ctl("put /a/same 2");
    String history = ctl("history /a/same --limit 1");
    assertEquals(
        "REVISION TIME USER CHANGE KEY\n# TIME - updated \"/a/same\"\n - 1\n + 2\n",
        maskTimes(history).replaceAll("\n\\d+", "\n#"));
    Path second = directory.resolve("tidemark.db");
    ctl("snapshot save " + second);
    endpoint = clustersExtension.start(ClusterSpec.of(1).restoredFrom(second)).endpoint(0);
    assertEquals(history, ctl("history /a/same --limit 1"));
    endpoint =
        clustersExtension.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(second)).endpoint(0);
    assertEquals("/a/same\n2\n", ctl("get /a/same"));
  }

  private void assertRevertsADeletion(MemberClient client, int keys, int valueBytes) {
    long revision = 0;
    for (int i = 0; i < keys; i++) {
      revision =
          client.put("/many/" + i, i + "v".repeat(valueBytes)).orThrow().getHeader().getRevision();
    }
    String before = ctl("get --prefix /many/");
    ctl("del --prefix /many/");
    assertTrue(
        ctl("revert --prefix /many/ --to-revision " + revision)
            .endsWith("\nReverted " + keys + " keys\n"));
    assertTrue(before.equals(ctl("get --prefix /many/")), "the keys differ");
    assertTrue(
        ctl("revert --prefix /many/ --to-revision " + revision)
            .endsWith(": 0 keys to change, 0 skipped\n"));
    ctl("del --prefix /many/");
  }

  /** Another client writes after the changes have been read; only /c/0 is left alone. */
  private void assertKeepsConcurrentChanges(MemberClient client, int valueBytes) {
    for (int i = 0; i < 3; i++) {
      client.put("/c/" + i, "v".repeat(valueBytes)).orThrow();
    }
    ctl("del --prefix /c/");
    long deletion = client.put("/other", "").orThrow().getHeader().getRevision() - 1;
    Result result =
        runWithConcurrentWrites(
            "revert --revision " + deletion,
            Map.of(
                "to change",
                () -> List.of("put /c/1 other", "put /c/2 other", "del /c/2").forEach(this::ctl)));
    assertEquals(1, result.exitCode());
    assertTrue(
        result
            .out()
            .endsWith(
                """
                not reverted "/c/1": changed by another client
                not reverted "/c/2": changed by another client
                Reverted 1 key
                """),
        result::describe);
    assertEquals("/c/0\n\n/c/1\n\n", ctl("get --prefix /c/ --keys-only"));
    assertEquals("other\n", ctl("get /c/1 --print-value-only"));

    ctl("del --prefix /c/");
    long read = client.put("/other", "").orThrow().getHeader().getRevision();
    String revert = "revert --revision " + (read - 1);
    List<String> writes = List.of("put /c/1 other", "del /c/1", "compaction " + (read + 2));
    result = runWithConcurrentWrites(revert, Map.of("to change", () -> writes.forEach(this::ctl)));
    for (Result refused : List.of(result, run(revert))) {
      assertEquals(1, refused.exitCode());
      assertTrue(
          refused
              .out()
              .endsWith(
                  """
                  not reverted "/c/1": its history has been compacted
                  not reverted "/c/0": its history has been compacted
                  Reverted 0 keys
                  """),
          refused::describe);
      assertTrue(refused.err().endsWith("--revision " + (read - 1) + " --force\n"));
    }
    assertEquals("", ctl("get --prefix /c/ --keys-only"));

    // A deletion that can still be seen is respected even then.
    List.of("put /c/1 other", "del /c/1").forEach(this::ctl);
    result = run(revert + " --force");
    assertTrue(
        result.out().endsWith("not reverted \"/c/1\": changed by another client\nReverted 1 key\n"),
        result::describe);
    assertTrue(result.err().contains("in that part may have been restored.\n"), result::describe);
    assertEquals("/c/0\n\n", ctl("get --prefix /c/ --keys-only"));
    ctl("del --prefix /c/");
  }

  /** Expects an empty store. {@code target} is called at revision 7. */
  private void assertGuardedRevert(MemberClient client, Supplier<String> target) {
    for (long lease = 1; lease <= 3; lease++) {
      var unused =
          client
              .lease()
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
      ctl("put /a/lease" + lease + " 1 --lease=" + lease);
    }
    List.of("raced", "same", "updated").forEach(key -> ctl("put /a/" + key + " 1"));
    String revert = "revert --prefix /a/ " + target.get();
    ctl("del --prefix /a/");
    List.of("/a/new 2", "/a/same 1", "/a/updated 2", "/b 2").forEach(put -> ctl("put " + put));
    ctl("lease revoke 2");
    String difference =
        """
        create "/a/lease1"
            + 1
            # with lease 0000000000000001
        skip "/a/lease2": lease 0000000000000002 no longer exists
        create "/a/lease3"
            + 1
            # with lease 0000000000000003
        delete "/a/new"
            - 2
        create "/a/raced"
            + 1
        update "/a/updated"
            - 2
            + 1
        From revision 12 to 7: 5 keys to change, 1 skipped
        """;
    assertEquals(difference, ctl(revert + " --dry-run"));

    try (WatchProbe watch = client.watch().create("/", "0", 13)) {
      Result result =
          runWithConcurrentWrites(
              revert,
              Map.of(
                  "From revision",
                  () -> {
                    ctl("put /a/raced other");
                    ctl("lease revoke 3");
                  }));
      assertEquals(
          new Result(
              1,
              difference
                  + """
                  skip "/a/lease3": lease 0000000000000003 no longer exists
                  not reverted "/a/raced": changed by another client
                  Reverted 3 keys
                  """,
              "Error: 2 keys had to be skipped; see the lines that start with \"skip\"; 1 key could not be reverted; see the lines that start with \"not reverted\"\n"),
          result);
      ctl("put /end 1");
      assertEquals(
          List.of(
              "PUT /a/raced other 0",
              "PUT /a/lease1 1 1",
              "DELETE /a/new  0",
              "PUT /a/updated 1 0",
              "PUT /end 1 0"),
          watch.awaitEvents(watch.awaitCreated(0).getWatchId(), 5).stream()
              .map(HistoryIT::describe)
              .toList());
    }
    assertEquals(
        "1 Error: etcdserver: mvcc: required revision is a future revision",
        error("revert --prefix /a/ --to-revision 1000"));
  }

  private static String describe(Event event) {
    KeyValue kv = event.getKv();
    return event.getType()
        + " "
        + kv.getKey().toStringUtf8()
        + " "
        + kv.getValue().toStringUtf8()
        + " "
        + kv.getLease();
  }

  /** Runs each of the writes as soon as the command has printed its text. */
  private Result runWithConcurrentWrites(String arguments, Map<String, Runnable> writes) {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ByteArrayOutputStream out =
        new ByteArrayOutputStream() {
          private final Set<String> seen = new HashSet<>();

          @Override
          public void flush() {
            writes.forEach((text, write) -> {
              if (toString(UTF_8).contains(text) && seen.add(text)) {
                write.run();
              }
            });
          }
        };
    int exitCode =
        CtlMain.run(
            commandLine(arguments),
            ExternalCommand.TIDEMARKCTL_TIMEOUTS,
            InputStream.nullInputStream(),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8));
    return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
  }
}
