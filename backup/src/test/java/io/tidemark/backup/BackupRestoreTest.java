package io.tidemark.backup;

import static io.tidemark.backup.BackupFixtures.applyCommand;
import static io.tidemark.backup.BackupFixtures.backup;
import static io.tidemark.backup.BackupFixtures.hash;
import static io.tidemark.backup.BackupFixtures.history;
import static io.tidemark.backup.BackupFixtures.open;
import static io.tidemark.backup.BackupFixtures.put;
import static io.tidemark.backup.BackupFixtures.restore;
import static io.tidemark.backup.BackupFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthSchema;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseReader;
import io.tidemark.statemachine.lease.LeaseSchema;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.quota.QuotaUsage;
import io.tidemark.statemachine.stamp.RevisionStamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that restoring a backup reproduces the store. */
class BackupRestoreTest {
  private static final SnapshotRestorer.Options SAME_REVISIONS =
      new SnapshotRestorer.Options(0, false, null, bytes -> {});

  @TempDir Path directory;

  @Test
  void emptyStore() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      SnapshotFileWriter written = backup(store, directory.resolve("f"));
      assertEquals(written.sizeBytes() + 32, Files.size(directory.resolve("f")));
      assertEquals(
          new SnapshotRestorer.Result(1, -1),
          restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS));
      assertSameContents(store, directory.resolve("b"));
    }
  }

  @Test
  void changesOfOneRevisionKeepTheirOrder() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      put(store, "b", "1");
      put(store, "a", "1");
      applyCommand(
          store,
          batch -> {
            batch.put(utf8("z"), utf8("2"), 5);
            batch.deleteRange(KeyRange.single(utf8("a")), kv -> {});
            batch.put(utf8("b"), utf8(""), 0);
          });
      backup(store, directory.resolve("f"));
      restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS);
      assertSameContents(store, directory.resolve("b"));
      assertEquals(4, status("f").revision());
      assertEquals(2, status("f").totalKeys());
    }
  }

  @Test
  void keepsTombstonesAtCompactRevision() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      put(store, "a", "1");
      put(store, "b", "1");
      applyCommand(store, batch -> batch.deleteRange(KeyRange.ALL, kv -> {}));
      applyCommand(store, batch -> batch.compact(4));
      backup(store, directory.resolve("f"));
      assertEquals(
          new SnapshotRestorer.Result(4, 4),
          restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS));
      assertSameContents(store, directory.resolve("b"));
    }
  }

  @Test
  void keepsTheTimesOfReadableRevisions() throws IOException {
    List<RevisionStamp> stamps =
        List.of(new RevisionStamp(2, 2, 10, "ann", false), new RevisionStamp(3, 3, 20, "", true));
    try (MvccStore store = open(directory.resolve("a"))) {
      for (RevisionStamp stamp : stamps) {
        applyCommand(
            store,
            batch -> {
              batch.put(utf8("k"), utf8("v"), 0);
              batch.tablePut(SystemTable.REVISION, stamp.key(), stamp.value());
            });
      }
      backup(store, directory.resolve("f"));
    }
    assertEquals(stamps, restoredStamps("b", SAME_REVISIONS));
    assertEquals(
        List.of(), restoredStamps("c", new SnapshotRestorer.Options(100, true, null, bytes -> {})));
  }

  private List<RevisionStamp> restoredStamps(String name, SnapshotRestorer.Options options)
      throws IOException {
    restore(directory.resolve("f"), directory.resolve(name), options);
    List<RevisionStamp> stamps = new ArrayList<>();
    try (MvccStore store = open(directory.resolve(name));
        ReadView view = store.view()) {
      view.tableScan(
          SystemTable.REVISION, (key, value) -> stamps.add(RevisionStamp.decode(key, value)));
    }
    return stamps;
  }

  @Test
  void quotasReturnAtTheirLevelAndAreCountedAgain() throws IOException {
    PrefixQuota quota =
        new PrefixQuota(utf8("a/"), 1000, 10, new QuotaUsage(1, 2, 3, 4), 5, 6, 7, 8);
    try (MvccStore store = open(directory.resolve("a"))) {
      applyCommand(
          store, batch -> batch.tablePut(SystemTable.QUOTA, quota.prefix(), quota.encode()));
      backup(store, directory.resolve("f"));
    }
    restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS);

    try (MvccStore store = open(directory.resolve("b"));
        ReadView view = store.view()) {
      assertEquals(List.of(quota.restored()), QuotaTable.read(view));
      assertTrue(QuotaTable.load(view).hasUncounted());
      assertEquals(
          FeatureLevel.LEVEL_2, ClusterVersion.load(view, SupportedLevels.IMPLEMENTED).level());
    }
  }

  @Test
  void valuesLargerThanAPage() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      for (int size : new int[] {1, 4_000, 4_030, 4_031, 4_064, 4_096, 70_000, 1_500_000, 10}) {
        put(store, "k" + size, "v".repeat(size));
      }
      backup(store, directory.resolve("f"));
      restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS);
      assertSameContents(store, directory.resolve("b"));
    }
  }

  @Test
  void randomHistories() throws IOException {
    for (int seed = 0; seed < 6; seed++) {
      Path store = directory.resolve("a" + seed);
      try (MvccStore random = open(store)) {
        writeRandomHistory(random, new Random(seed), 1_500, 200);
        backup(random, directory.resolve("f" + seed));
        restore(directory.resolve("f" + seed), directory.resolve("b" + seed), SAME_REVISIONS);
        assertSameContents(random, directory.resolve("b" + seed));
      }
    }
  }

  @Test
  @Tag("long")
  void hundredThousandKeysWithHistory() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      writeRandomHistory(store, new Random(1), 300_000, 100_000);
      backup(store, directory.resolve("f"));
      restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS);
      try (MvccStore restored = open(directory.resolve("b"))) {
        assertEquals(store.revision(), restored.revision());
        assertEquals(hash(store), hash(restored));
      }
    }
  }

  @Test
  void restoresLeasesUsersAndRoles() throws IOException {
    User user =
        User.newBuilder()
            .setName(utf8("ann"))
            .setPassword(utf8("$2a$10$hash"))
            .addRoles("writer")
            .build();
    Role role =
        Role.newBuilder()
            .setName(utf8("writer"))
            .addKeyPermission(Permission.newBuilder().setKey(utf8("k")).setRangeEnd(utf8("l")))
            .build();
    try (MvccStore store = open(directory.resolve("a"))) {
      applyCommand(
          store,
          batch -> {
            for (long id : new long[] {5, 9, -3}) {
              batch.tablePut(
                  SystemTable.LEASE,
                  LeaseSchema.encodeId(id),
                  LeaseSchema.encodeLease(new Lease(60 + id, 12, id == 5 ? 11_001 : 80_000)));
            }
            batch.tablePut(
                SystemTable.AUTH, AuthSchema.STATUS_KEY, AuthSchema.encodeStatus(true, 8));
            batch.tablePut(
                SystemTable.AUTH, AuthSchema.userKey(user.getName()), user.toByteString());
            batch.tablePut(
                SystemTable.AUTH, AuthSchema.roleKey(role.getName()), role.toByteString());
            batch.put(utf8("k1"), utf8("v"), 5);
            batch.put(utf8("k2"), utf8("v"), 5);
          });
      applyCommand(store, batch -> batch.put(utf8("k1"), utf8("v"), -3));
      applyCommand(store, batch -> batch.put(utf8("gone"), utf8("v"), 9));
      applyCommand(store, batch -> batch.deleteRange(KeyRange.single(utf8("gone")), kv -> {}));
      backup(store, directory.resolve("f"));
    }
    restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS);
    try (MvccStore restored = open(directory.resolve("b"));
        ReadView view = restored.view()) {
      Map<Long, Lease> leases = new TreeMap<>();
      LeaseReader.forEach(view, leases::put);
      assertEquals(
          Map.of(5L, new Lease(65, 0, 12_000), 9L, new Lease(69, 0, 0), -3L, new Lease(57, 0, 0)),
          leases);
      assertEquals(List.of(utf8("k2")), LeaseReader.keys(view, 5));
      assertEquals(List.of(utf8("k1")), LeaseReader.keys(view, -3));
      assertEquals(List.of(), LeaseReader.keys(view, 9));
      AuthState auth = AuthSchema.load(view);
      assertTrue(auth.isEnabled());
      assertEquals(8, auth.revision());
      assertEquals(user, auth.user("ann"));
      assertEquals(role, auth.role("writer"));
    }
  }

  @Test
  void bumpedRevisionIsCompacted() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      put(store, "a", "1");
      put(store, "a", "2");
      applyCommand(store, batch -> batch.deleteRange(KeyRange.single(utf8("a")), kv -> {}));
      put(store, "b", "1");
      backup(store, directory.resolve("f"));
    }
    assertEquals(
        new SnapshotRestorer.Result(1_005, 1_005),
        restore(
            directory.resolve("f"),
            directory.resolve("b"),
            new SnapshotRestorer.Options(1_000, true, null, bytes -> {})));
    try (MvccStore bumped = open(directory.resolve("b"))) {
      assertEquals(1_005, bumped.revision());
      assertEquals(1_005, bumped.compactRevision());
      assertEquals(List.of(), history(bumped, 1_005));
      try (ReadView view = bumped.view()) {
        assertThrows(CompactedException.class, () -> BackupFixtures.history(view, 1_004, false));
        assertEquals(
            KeyValue.newBuilder()
                .setKey(utf8("b"))
                .setValue(utf8("1"))
                .setCreateRevision(5)
                .setModRevision(5)
                .setVersion(1)
                .build(),
            view.get(utf8("b"), 0));
        assertEquals(1, view.count(KeyRange.ALL, 0));
      }
      // No key has the bumped revision, so only the placeholder entry records it in a backup.
      backup(bumped, directory.resolve("untouched"));
      assertEquals(1_005, status("untouched").revision());
      assertEquals(
          new SnapshotRestorer.Result(1_005, 1_005),
          restore(directory.resolve("untouched"), directory.resolve("c"), SAME_REVISIONS));
      assertSameContents(bumped, directory.resolve("c"));
      put(bumped, "b", "2");
      assertEquals(1_006, bumped.revision());
      // A backup of the restored store continues from the bumped revision.
      backup(bumped, directory.resolve("g"));
      assertEquals(1_006, status("g").revision());
    }
  }

  @Test
  void restoresIdenticalStoresForAllInitialMembers() throws IOException {
    try (MvccStore store = open(directory.resolve("a"))) {
      writeRandomHistory(store, new Random(9), 400, 50);
      backup(store, directory.resolve("f"));
    }
    restore(directory.resolve("f"), directory.resolve("b"), SAME_REVISIONS);
    restore(directory.resolve("f"), directory.resolve("c"), SAME_REVISIONS);
    try (MvccStore one = open(directory.resolve("b"));
        MvccStore two = open(directory.resolve("c"));
        ReadView view = one.view()) {
      assertEquals(hash(one), hash(two));
      assertEquals(new LogPosition(1, 1), one.applied());
      assertEquals(new LogPosition(1, 1), two.applied());
      assertEquals(BackupFixtures.INITIAL_CLUSTER.initialMembers(), MemberTable.members(view));
      assertEquals(0x1234, MemberTable.clusterId(view).orElseThrow());
    }
  }

  private SnapshotFileReader.FileStatus status(String file) throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(directory.resolve(file), SnapshotFileReader.HashCheck.REQUIRED)) {
      return snapshot.status();
    }
  }

  /** Writes random puts, deletes and transactions, with occasional compactions. */
  private static void writeRandomHistory(MvccStore store, Random random, int commands, int keys) {
    for (int i = 0; i < commands; i++) {
      applyCommand(
          store,
          batch -> {
            int size = random.nextInt(10) == 0 ? 1 + random.nextInt(5) : 1;
            int first = random.nextInt(keys);
            for (int k = 0; k < size; k++) {
              ByteString key = utf8("key/" + (first + k) % keys);
              if (random.nextInt(6) == 0) {
                batch.deleteRange(KeyRange.single(key), kv -> {});
              } else {
                int length = random.nextInt(50) == 0 ? random.nextInt(9_000) : random.nextInt(40);
                batch.put(key, utf8("v".repeat(length)), random.nextInt(3));
              }
            }
          });
      if (i > 0 && i % (commands / 4) == 0) {
        long target = store.revision() - random.nextInt(Math.max(1, commands / 10));
        if (target > Math.max(1, store.compactRevision())) {
          applyCommand(store, batch -> batch.compact(target));
        }
      }
    }
  }

  private static void assertSameContents(MvccStore expected, Path directory) {
    try (MvccStore actual = open(directory);
        ReadView before = expected.view();
        ReadView after = actual.view()) {
      assertEquals(before.revision(), after.revision());
      assertEquals(before.compactRevision(), after.compactRevision());
      long oldest = Math.max(1, before.compactRevision());
      for (long at = oldest; at <= before.revision(); at += 1 + before.revision() / 20) {
        assertEquals(kvs(before, at), kvs(after, at), "at revision " + at);
      }
      assertEquals(history(expected, oldest), history(actual, oldest));
      assertEquals(before.hash(0).hash(), after.hash(0).hash());
    }
  }

  private static List<KeyValue> kvs(ReadView view, long revision) {
    List<KeyValue> kvs = new ArrayList<>();
    view.forEach(KeyRange.ALL, revision, /* withValues= */ true, kvs::add);
    return kvs;
  }
}
