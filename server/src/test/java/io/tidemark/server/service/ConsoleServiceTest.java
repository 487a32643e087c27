package io.tidemark.server.service;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.tidemarkpb.ChangesCursor;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.ChangesResponse;
import io.tidemark.api.tidemarkpb.Child;
import io.tidemark.api.tidemarkpb.ChildrenRequest;
import io.tidemark.api.tidemarkpb.ChildrenResponse;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.Usage;
import io.tidemark.api.tidemarkpb.UsageRequest;
import io.tidemark.api.tidemarkpb.UsageResponse;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code tidemarkpb.Console} RPCs. */
@Timeout(60)
@Tag("slow")
class ConsoleServiceTest {
  @TempDir Path data;
  private SingleMemberCluster server;
  private KVGrpc.KVBlockingStub kv;
  private ConsoleGrpc.ConsoleBlockingStub console;

  @BeforeEach
  void start() throws Exception {
    server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
    kv = KVGrpc.newBlockingStub(server.channel);
    console = ConsoleGrpc.newBlockingStub(server.channel);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFrom(text, StandardCharsets.ISO_8859_1);
  }

  private long put(String key, String value) {
    return kv.put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build())
        .getHeader()
        .getRevision();
  }

  private long delete(String key) {
    return kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)).build())
        .getHeader()
        .getRevision();
  }

  private static ChildrenRequest.Builder childrenOf(String prefix) {
    return ChildrenRequest.newBuilder().setPrefix(bytes(prefix)).setSeparator(bytes("/"));
  }

  private static List<String> describe(ChildrenResponse response) {
    List<String> texts = new ArrayList<>();
    for (Child child : response.getChildrenList()) {
      String key = child.getKey().toString(StandardCharsets.ISO_8859_1);
      texts.add(
          child.getFolder()
              ? key + (child.getCount() == 0 ? "" : " holds " + child.getCount())
              : key + " = " + child.getValueSize() + " B");
    }
    return texts;
  }

  @Test
  void listsKeysAsFolders() {
    long first = put("a", "1");
    put("a/", "12");
    put("a/b", "");
    put("a/b/c", "123");
    put("a0", "");
    put("b/x", "");
    put("\u00ff\u00ff/x", "");
    put("\u00ff\u00ff/\u00ff\u00ff", "");
    assertEquals(
        List.of("a = 1 B", "a/", "a0 = 0 B", "b/", "\u00ff\u00ff/"),
        describe(console.children(childrenOf("").build())));
    assertEquals(
        List.of("a/ = 2 B", "a/b = 0 B", "a/b/ holds 1"),
        describe(console.children(childrenOf("a/").setCount(true).build())));
    ChildrenResponse counted = console.children(childrenOf("").setCount(true).build());
    assertEquals(
        List.of("a = 1 B", "a/ holds 3", "a0 = 0 B", "b/ holds 1", "\u00ff\u00ff/ holds 2"),
        describe(counted));
    assertEquals(8, counted.getCount());
    assertEquals(
        List.of("a = 1 B"), describe(console.children(childrenOf("").setRevision(first).build())));
    assertEquals(List.of(), describe(console.children(childrenOf("nowhere").build())));
    ChildrenRequest customSeparator = childrenOf("").setSeparator(bytes("b/")).build();
    assertEquals(
        List.of(
            "a = 1 B",
            "a/ = 2 B",
            "a/b = 0 B",
            "a/b/",
            "a0 = 0 B",
            "b/",
            "\u00ff\u00ff/x = 0 B",
            "\u00ff\u00ff/\u00ff\u00ff = 0 B"),
        describe(console.children(customSeparator)));
  }

  @Test
  void paginatesChildren() {
    for (int i = 0; i < 7; i++) {
      put("d" + i + "/1", "");
      put("d" + i + "/2", "");
      put("k" + i, "");
    }
    List<String> all = describe(console.children(childrenOf("").build()));
    assertEquals(14, all.size());
    List<String> paged = new ArrayList<>();
    ByteString after = ByteString.EMPTY;
    boolean more = true;
    while (more) {
      ChildrenResponse page = console.children(childrenOf("").setLimit(3).setAfter(after).build());
      assertTrue(page.getChildrenCount() <= 3);
      paged.addAll(describe(page));
      after = page.getChildren(page.getChildrenCount() - 1).getKey();
      more = page.getMore();
    }
    assertEquals(all, paged);
    assertFalse(console.children(childrenOf("").setLimit(14).build()).getMore());
    assertTrue(console.children(childrenOf("").setLimit(13).build()).getMore());
  }

  @Test
  void rejectsCompactedAndFutureRevisions() {
    put("a", "1");
    long second = put("a", "2");
    var unused = kv.compact(CompactionRequest.newBuilder().setRevision(second).build());
    assertEquals(
        "etcdserver: mvcc: required revision has been compacted",
        rejectionMessage(childrenOf("").setRevision(second - 1).build()));
    assertEquals(
        "etcdserver: mvcc: required revision is a future revision",
        rejectionMessage(childrenOf("").setRevision(second + 1).build()));
    assertEquals(
        "console: separator is not provided",
        rejectionMessage(childrenOf("").setSeparator(ByteString.EMPTY).build()));
  }

  /** The permission check covers only the keys under the prefix. */
  @Test
  void rejectsPageTokenOutsidePrefix() {
    put("!", "foreign");
    put("a/", "");
    put("a/b", "");
    put("b/c", "foreign");
    for (String foreign : List.of("\0", "!", "a", "a.", "a0", "b/", "\u00ff")) {
      assertEquals(
          "console: after does not start with prefix",
          rejectionMessage(childrenOf("a/").setAfter(bytes(foreign)).build()));
    }
    assertEquals(
        List.of("a/b = 0 B"),
        describe(console.children(childrenOf("a/").setAfter(bytes("a/")).build())));
    for (String last : List.of("a/b", "a/b/", "a/\u00ff\u00ff/")) {
      assertEquals(
          List.of(),
          describe(console.children(childrenOf("a/").setAfter(bytes(last)).build())),
          last);
    }
  }

  private String rejectionMessage(ChildrenRequest request) {
    Status status =
        Assertions.assertThrows(StatusRuntimeException.class, () -> console.children(request))
            .getStatus();
    return String.valueOf(status.getDescription());
  }

  @Test
  void returnsKeyHistory() {
    long one = put("k", "1");
    long two = put("k", "2");
    long deleted = delete("k");
    long three = put("k", "3");
    HistoryRequest request = HistoryRequest.newBuilder().setKey(bytes("k")).build();
    HistoryResponse all = console.history(request);
    assertEquals(
        List.of(three + " 3 v1", deleted + " deleted", two + " 2 v2", one + " 1 v1"),
        versions(all));
    assertFalse(all.getMore());
    assertEquals(-1, all.getCompactRevision());
    HistoryResponse page = console.history(request.toBuilder().setLimit(2).build());
    assertEquals(versions(all).subList(0, 2), versions(page));
    assertTrue(page.getMore());
    assertEquals(
        versions(all).subList(2, 4),
        versions(console.history(request.toBuilder().setBefore(deleted).build())));
    var unused = kv.compact(CompactionRequest.newBuilder().setRevision(deleted).build());
    HistoryResponse afterCompaction = console.history(request);
    assertEquals(List.of(three + " 3 v1"), versions(afterCompaction));
    assertEquals(deleted, afterCompaction.getCompactRevision());
  }

  private static List<String> versions(HistoryResponse response) {
    List<String> texts = new ArrayList<>();
    for (KeyVersion version : response.getVersionsList()) {
      texts.add(
          version.getRevision()
              + (version.getDeleted()
                  ? " deleted"
                  : " "
                      + version.getKv().getValue().toStringUtf8()
                      + " v"
                      + version.getKv().getVersion()));
    }
    return texts;
  }

  @Test
  void reportsMemberStatus() {
    long revision = put("a", "1");
    MembersResponse response = console.members(MembersRequest.getDefaultInstance());
    assertEquals(1, response.getMembersCount());
    assertEquals("lone", response.getMembers(0).getMember().getName());
    assertEquals(0, response.getMembers(0).getRoundTripMicros());
    MemberStatus status = response.getMembers(0).getStatus();
    assertEquals(response.getHeader().getMemberId(), status.getMemberId());
    assertEquals(status.getMemberId(), status.getLeaderId());
    assertEquals(revision, status.getRevision());
    assertEquals(-1, status.getCompactRevision());
    assertEquals(status.getCommitIndex(), status.getAppliedIndex());
    assertEquals(revision, response.getLeaderRevision());
    assertFalse(status.hasWatcherList());
  }

  @Test
  void leaderRevisionIsThatOfTheLeaderOfTheHighestTerm() {
    MemberView deposed = view(1, 1, 4, 10);
    MemberView follower = view(2, 3, 5, 20);
    MemberView silent = MemberView.getDefaultInstance();
    assertEquals(30, ConsoleService.leaderRevision(List.of(deposed, follower, view(3, 3, 5, 30))));
    assertEquals(0, ConsoleService.leaderRevision(List.of(deposed, follower, silent)));
    assertEquals(0, ConsoleService.leaderRevision(List.of(view(1, 0, 5, 10), silent, silent)));
  }

  private static MemberView view(long id, long leader, long term, long revision) {
    return MemberView.newBuilder()
        .setStatus(
            MemberStatus.newBuilder()
                .setMemberId(id)
                .setLeaderId(leader)
                .setTerm(term)
                .setRevision(revision))
        .build();
  }

  @Test
  void servesSameResponseAsJson() throws Exception {
    put("a/b", "1");
    HttpResponse<String> response =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(
                        URI.create(
                            "http://127.0.0.1:"
                                + server.member.clientPorts().get(0)
                                + "/console/api/children"))
                    .POST(
                        HttpRequest.BodyPublishers.ofString(
                            "{\"separator\":\"Lw==\",\"count\":true}"))
                    .build(),
                HttpResponse.BodyHandlers.ofString());
    assertEquals(200, response.statusCode());
    ChildrenResponse.Builder parsed = ChildrenResponse.newBuilder();
    JsonFormat.parser().merge(response.body(), parsed);
    assertEquals(List.of("a/ holds 1"), describe(parsed.build()));
  }

  /** Pages end inside a folder, inside the versions of one key, and between long keys. */
  @Test
  void usageAddsUpToTheSizeOfTheStore() {
    Map<String, long[]> expected = new TreeMap<>();
    Map<String, Integer> current = new HashMap<>();
    Random random = new Random(1);
    String longKey = "long" + "k".repeat(900);
    for (int txn = 0; txn < 1_500; txn++) {
      TxnRequest.Builder writes = TxnRequest.newBuilder();
      for (String key :
          List.of(
              longKey, "a", "a/", "a/\0" + txn % 7, "b/" + txn, "c/" + longKey + txn, "\u00ff/x")) {
        long[] sums =
            expected.computeIfAbsent(key.replaceAll("(?s)/.*", "/"), folder -> new long[4]);
        Integer old = current.remove(key);
        if (old != null) {
          sums[0]--;
          sums[1] -= old;
          sums[2] += old;
        }
        sums[3]++;
        if (old != null && random.nextBoolean()) {
          writes.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(bytes(key));
          sums[2] += 48 + 2 * key.length();
        } else {
          String value = "v".repeat(random.nextInt(1_000));
          writes
              .addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(bytes(key))
              .setValue(bytes(value));
          current.put(key, 48 + 2 * key.length() + value.length());
          sums[0]++;
          sums[1] += current.get(key);
        }
      }
      kv.txn(writes.build());
    }
    assertUsage(expected, "");

    kv.compact(CompactionRequest.newBuilder().setRevision(1_501).setPhysical(true).build());
    expected.values().removeIf(sums -> sums[0] == 0);
    expected.values().forEach(sums -> Arrays.fill(sums, 2, 4, 0));
    assertUsage(expected, "");
    assertEquals(
        16 * 1024 + expected.values().stream().mapToLong(sums -> sums[1]).sum(),
        console
            .members(MembersRequest.getDefaultInstance())
            .getMembers(0)
            .getStatus()
            .getDbSizeInUse());
    put("a/b/c", "12");
    delete("a/b/c");
    assertUsage(Map.of("a/b/c", new long[] {0, 0, 60 + 58, 2}), "a/b/");
  }

  private void assertUsage(Map<String, long[]> expected, String prefix) {
    UsageRequest.Builder request =
        UsageRequest.newBuilder().setPrefix(bytes(prefix)).setSeparator(bytes("/"));
    Map<String, long[]> actual = new TreeMap<>();
    UsageResponse page;
    do {
      page = console.usage(request.build());
      for (Usage child : page.getChildrenList()) {
        long[] sums =
            actual.computeIfAbsent(
                child.getKey().toString(StandardCharsets.ISO_8859_1), key -> new long[4]);
        sums[0] += child.getKeys();
        sums[1] += child.getCurrentBytes();
        sums[2] += child.getHistoryBytes();
        sums[3] += child.getRecentWrites();
      }
      request.setCursor(page.getCursor());
    } while (page.hasCursor());
    assertEquals(expected.keySet(), actual.keySet());
    expected.forEach((key, sums) -> assertArrayEquals(sums, actual.get(key), key));
  }

  /** The history is larger than a page, and so are a transaction and a deletion in it. */
  @Test
  void listsEveryChangeOnceAcrossPages() {
    List<String> expected = new ArrayList<>();
    for (int txn = 0; txn < 40; txn++) {
      TxnRequest.Builder writes = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        String key = (i % 10 == 0 ? "/a/noise/" : "/a/") + (1000 + txn * 100 + i);
        writes
            .addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(bytes(key))
            .setValue(bytes("v".repeat(txn == 7 ? 12_000 : 300)));
        if (i % 10 != 0) {
          expected.add(txn + 2 + " " + key);
        }
      }
      kv.txn(writes.build());
    }
    kv.deleteRange(
        DeleteRangeRequest.newBuilder().setKey(bytes("/a/")).setRangeEnd(bytes("/a0")).build());
    List.copyOf(expected).forEach(put -> expected.add(put.replaceFirst("\\d+", "42") + " deleted"));
    put("/b", "outside");

    ChangesRequest.Builder request =
        ChangesRequest.newBuilder()
            .setKey(bytes("/a/"))
            .setRangeEnd(bytes("/a0"))
            .addExcludedPrefixes(bytes("/a/noise/"));
    assertEquals(expected, listChanges(request.clone().setValues(true)));
    assertEquals(expected, listChanges(request.clone().setSinceMillis(1).setUser("")));
    assertEquals(List.of(), listChanges(request.clone().setUser("nobody")));
    assertEquals(List.of(), listChanges(request.clone().setSinceMillis(Long.MAX_VALUE)));
    assertEquals(
        expected.subList(7 * 90, 8 * 90),
        listChanges(
            request
                .clone()
                .setCursor(ChangesCursor.newBuilder().setRevision(9).setLastRevision(9))));

    kv.compact(CompactionRequest.newBuilder().setRevision(41).build());
    assertEquals(
        expected.subList(39 * 90, expected.size()), listChanges(request.clone().setSinceMillis(1)));
    assertEquals(41, console.changes(request.build()).getCompactRevision());
  }

  private List<String> listChanges(ChangesRequest.Builder request) {
    List<String> listed = new ArrayList<>();
    ChangesResponse page;
    do {
      page = console.changes(request.build());
      assertTrue(page.getSerializedSize() < 3 << 20);
      for (KeyVersion change : page.getChangesList()) {
        listed.add(
            change.getRevision()
                + " "
                + change.getKv().getKey().toStringUtf8()
                + (change.getDeleted() ? " deleted" : ""));
      }
      request.setCursor(page.getCursor());
    } while (page.hasCursor());
    return listed;
  }

  /** Compares the listings of a user with random ranges to those that her keys alone give. */
  @Test
  void listingsLeaveOutWhatTheUserMayNotRead() {
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < 4 * 4 * 4; i++) {
      keys.add("" + "/abc".charAt(i / 16) + "/abc".charAt(i / 4 % 4) + "/abc".charAt(i % 4));
    }
    server.enableAuth();
    Channel root = server.asRoot("r");
    for (String key : keys) {
      var unused =
          KVGrpc.newBlockingStub(root)
              .put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("v")).build());
    }
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root);
    Random random = new Random(1);
    for (int round = 0; round < 10; round++) {
      String user = "user" + round;
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword("p").build());
      TreeSet<String> readable = new TreeSet<>();
      TreeSet<String> writable = new TreeSet<>();
      for (int i = 0; i < 5; i++) {
        int first = random.nextInt(keys.size() - 8);
        int count = random.nextInt(8);
        Permission.Type type = Permission.Type.forNumber(i % 3);
        Permission.Builder permission =
            Permission.newBuilder()
                .setPermType(type)
                .setKey(bytes(keys.get(first)))
                .setRangeEnd(bytes(count == 0 ? "" : keys.get(first + count)));
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(user + i).build());
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName(user + i)
                .setPerm(permission)
                .build());
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(user + i).build());
        if (type != Permission.Type.READ) {
          writable.addAll(keys.subList(first, first + Math.max(1, count)));
        }
        if (type != Permission.Type.WRITE) {
          readable.addAll(keys.subList(first, first + Math.max(1, count)));
        }
      }
      console = ConsoleGrpc.newBlockingStub(server.login(user, "p"));
      assertListsOnly(readable);
      assertNamesWritersOnlyOf(readable, writable);
    }
  }

  private void assertNamesWritersOnlyOf(TreeSet<String> readable, TreeSet<String> writable) {
    ChangesRequest all =
        ChangesRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0")).build();
    List<KeyVersion> changes = console.changes(all).getChangesList();
    assertEquals(readable.size(), changes.size());
    for (KeyVersion change : changes) {
      ByteString key = change.getKv().getKey();
      KeyVersion version =
          console.history(HistoryRequest.newBuilder().setKey(key).build()).getVersions(0);
      boolean shown = writable.contains(key.toStringUtf8());
      for (KeyVersion found : List.of(change, version)) {
        assertEquals(shown ? "root" : "", found.getUser());
        assertEquals(!shown, found.getUserHidden());
      }
      ChangesRequest guess = ChangesRequest.newBuilder().setKey(key).setUser("root").build();
      if (!shown) {
        assertEquals(
            Status.Code.PERMISSION_DENIED,
            assertThrows(StatusRuntimeException.class, () -> console.changes(guess))
                .getStatus()
                .getCode());
      }
    }
    assertEquals(
        readable.stream().filter(writable::contains).toList(),
        console.changes(all.toBuilder().setUser("root").build()).getChangesList().stream()
            .map(change -> change.getKv().getKey().toStringUtf8())
            .toList());
  }

  private void assertListsOnly(TreeSet<String> readable) {
    Map<String, long[]> usage = new TreeMap<>();
    for (String key : readable) {
      long[] sums = usage.computeIfAbsent(key.replaceAll("/.*", "/"), child -> new long[4]);
      sums[0]++;
      sums[1] += 48 + 2 * key.length() + 1;
      sums[3]++;
    }
    assertUsage(usage, "");
    assertEquals(
        List.copyOf(readable),
        listChanges(ChangesRequest.newBuilder().setKey(bytes("\0")).setRangeEnd(bytes("\0")))
            .stream()
            .map(change -> change.replaceFirst("\\d+ ", ""))
            .toList());

    List<String> listed = new ArrayList<>();
    ChildrenRequest.Builder request = childrenOf("").setCount(true).setLimit(2);
    ChildrenResponse page;
    do {
      page = console.children(request.build());
      assertEquals(readable.size(), page.getCount());
      listed.addAll(describe(page));
      page.getChildrenList().forEach(child -> request.setAfter(child.getKey()));
    } while (page.getMore());
    List<String> expected = new ArrayList<>();
    usage.forEach((child, sums) ->
        expected.add(child + (child.endsWith("/") ? " holds " + sums[0] : " = 1 B")));
    assertEquals(expected, listed);
  }

  @Test
  void usageRejectsACursorOutsideThePrefix() {
    UsageRequest.Builder request =
        UsageRequest.newBuilder().setPrefix(bytes("b/")).setSeparator(bytes("/"));
    request.getCursorBuilder().setKey(bytes("a")).setRevision(1);
    assertEquals(
        Status.Code.INVALID_ARGUMENT,
        assertThrows(StatusRuntimeException.class, () -> console.usage(request.build()))
            .getStatus()
            .getCode());
  }
}
