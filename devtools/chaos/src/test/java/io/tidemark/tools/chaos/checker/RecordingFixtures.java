package io.tidemark.tools.chaos.checker;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.history.CompactionRecord;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvRequest;
import io.tidemark.tools.chaos.history.KvResult;
import io.tidemark.tools.chaos.history.StringKeyRange;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.load.LockHoldRecord;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.load.MetricsPoller;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.chaos.nemesis.ScheduledFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Small handwritten recordings, both valid and invalid. Times are in milliseconds. */
final class RecordingFixtures {
  private static final KeyValue FIRST = kv("key1", "a", 2, 2, 1);
  private static final KeyValue SECOND = kv("key1", "b", 2, 3, 2);
  private static final KeyValue LOCK = kv("lock/contended/1", "", 4, 4, 1);
  private static final KeyValue LEASED = kv("life/1", "", 6, 6, 1);
  private static final KeyValue LAST = kv("key2", "c", 8, 8, 1);
  private static final List<Event> EVENTS =
      List.of(
          put(FIRST),
          Event.newBuilder().setKv(SECOND).setPrevKv(FIRST).build(),
          put(LOCK),
          delete("lock/contended/1", 5, LOCK),
          put(LEASED),
          delete("life/1", 7, LEASED),
          put(LAST));
  private static final String MEMBER_LIST = "a m0 [http://h:1]\nb m1 [http://h:2]";
  private static final List<MemberChangeRecord> CHANGES =
      List.of(
          change(MemberChangeRecord.ADD, 0, MemberChangeRecord.DONE),
          change(MemberChangeRecord.LIST, 12, MemberChangeRecord.DONE),
          change(MemberChangeRecord.REMOVE, 12, "UNAVAILABLE null"),
          change(MemberChangeRecord.REMOVE, 12, MemberChangeRecord.DONE));
  private static final List<BackupRecord> BACKUPS =
      List.of(backup(2, 3, 4, BackupRecord.COMPLETE), backup(4, 0, 0, "UNAVAILABLE null"));
  private static final List<MemberLeaseState> LEASES =
      List.of(
          new MemberLeaseState(0, 5, 600, 580, "", nanos(19_000), nanos(19_001)),
          new MemberLeaseState(1, 5, 600, 580, "", nanos(19_002), nanos(19_003)));
  private static final List<KvOperation> OPERATIONS =
      List.of(
          op(1, 10, new KvRequest.Put("key1", "a"), success(2, true)),
          op(11, 20, KvRequest.Txn.compareAndSwap("key1", 2, "b"), success(3, true, FIRST)),
          op(21, 30, new KvRequest.Read("key1", false), success(3, false, SECOND)),
          op(31, 40, new KvRequest.Delete("key3"), new KvResult.Unknown("DEADLINE_EXCEEDED null")),
          op(10_000, 10_010, new KvRequest.Put("key2", "c"), success(8, true)),
          op(
              10_020,
              10_030,
              new KvRequest.Read(new StringKeyRange("key1", "key3"), 1, 8, false),
              new KvResult.Success(1, 8, false, List.of(SECOND), 2)),
          op(
              10_040,
              10_050,
              new KvRequest.Txn(
                  Map.of("key1", 2L, "key2", 8L),
                  Map.of("key3", "e", "key4", "f"),
                  List.of(new StringKeyRange("key1", "key3"))),
              success(8, false, SECOND, LAST)));

  static final RunRecording VALID = recording(OPERATIONS, EVENTS, EVENTS, states("1", "1"));

  /**
   * The second member delivers revision 3 without {@code prev_kv}, after a compaction at that
   * revision.
   */
  static final RunRecording COMPACTED =
      recording(OPERATIONS, EVENTS, replaced(EVENTS, 1, put(SECOND)), states("1", "1"));

  /** Like {@link #COMPACTED}, but the first member is the one that lacks {@code prev_kv}. */
  static final RunRecording COMPACTED_FIRST =
      recording(OPERATIONS, replaced(EVENTS, 1, put(SECOND)), EVENTS, states("1", "1"));

  /** A recording with a violation of the given kind. */
  record InvalidRecording(String name, Violation.Kind kind, RunRecording runRecording) {}

  static final List<InvalidRecording> INVALID =
      List.of(
          new InvalidRecording(
              "read returns an outdated value",
              Violation.Kind.WRONG_READ,
              recording(
                  with(2, op(21, 30, new KvRequest.Read("key1", false), success(3, false, FIRST))),
                  EVENTS,
                  EVENTS,
                  states("1", "1"))),
          new InvalidRecording(
              "acknowledged write is lost",
              Violation.Kind.LOST_WRITE,
              recording(
                  with(3, op(31, 40, new KvRequest.Put("key3", "x"), success(4, true))),
                  EVENTS,
                  EVENTS,
                  states("1", "1"))),
          new InvalidRecording(
              "members deliver different events",
              Violation.Kind.MEMBERS_DIFFER,
              recording(
                  OPERATIONS,
                  EVENTS,
                  replaced(EVENTS, 6, put(kv("key2", "d", 8, 8, 1))),
                  states("1", "1"))),
          new InvalidRecording(
              "members have different KV hashes",
              Violation.Kind.MEMBERS_DIFFER,
              recording(OPERATIONS, EVENTS, EVENTS, states("1", "2"))),
          new InvalidRecording(
              "prev_kv is missing without a compaction",
              Violation.Kind.MEMBERS_DIFFER,
              recording(
                  OPERATIONS,
                  EVENTS,
                  replaced(EVENTS, 3, EVENTS.get(3).toBuilder().clearPrevKv().build()),
                  states("1", "1"))),
          new InvalidRecording(
              "members have different member lists",
              Violation.Kind.MEMBERS_DIFFER,
              with(
                  CHANGES,
                  BACKUPS,
                  List.of(
                      VALID.finalStates().get(0),
                      new MemberState(1, 8, 3, "1", MEMBER_LIST + " learner", kvs())))),
          new InvalidRecording(
              "removed learner is still a member",
              Violation.Kind.MEMBERS_DIFFER,
              with(
                  CHANGES,
                  BACKUPS,
                  List.of(
                      new MemberState(
                          0, 8, 3, "1", MEMBER_LIST + "\nc  [http://h:3] learner", kvs()),
                      new MemberState(
                          1, 8, 3, "1", MEMBER_LIST + "\nc  [http://h:3] learner", kvs())))),
          new InvalidRecording(
              "member list lacks an acknowledged learner",
              Violation.Kind.WRONG_MEMBERS,
              with(
                  replaced(
                      CHANGES, 1, change(MemberChangeRecord.LIST, 12, MemberChangeRecord.WRONG)),
                  BACKUPS,
                  VALID.finalStates())),
          new InvalidRecording(
              "backup is stale",
              Violation.Kind.WRONG_BACKUP,
              with(
                  CHANGES,
                  replaced(BACKUPS, 0, backup(4, 3, 5, BackupRecord.COMPLETE)),
                  VALID.finalStates())),
          new InvalidRecording(
              "backup is at a future revision",
              Violation.Kind.WRONG_BACKUP,
              with(
                  CHANGES,
                  replaced(BACKUPS, 0, backup(4, 7, 6, BackupRecord.COMPLETE)),
                  VALID.finalStates())),
          new InvalidRecording(
              "backup has a checksum mismatch",
              Violation.Kind.WRONG_BACKUP,
              with(
                  CHANGES,
                  replaced(BACKUPS, 0, backup(4, 0, 6, BackupRecord.DAMAGED + ": sha256")),
                  VALID.finalStates())),
          new InvalidRecording(
              "watch stalls before the last event",
              Violation.Kind.SILENT_WATCH,
              with(
                  replaced(
                      VALID.watchRecordings(),
                      2,
                      watchRecording(1, WatchRecording.Purpose.CLIENT, without(EVENTS, 6))),
                  CHANGES,
                  BACKUPS,
                  VALID.finalStates(),
                  LEASES)),
          new InvalidRecording(
              "lease is missing on one member",
              Violation.Kind.LEASES_DIFFER,
              with(
                  VALID.watchRecordings(),
                  CHANGES,
                  BACKUPS,
                  VALID.finalStates(),
                  without(LEASES, 1))),
          new InvalidRecording(
              "no member delivers a revision",
              Violation.Kind.REVISION_GAP,
              recording(OPERATIONS, without(EVENTS, 3), without(EVENTS, 3), states("1", "1"))));

  private RecordingFixtures() {}

  private static RunRecording recording(
      List<KvOperation> operations,
      List<Event> first,
      List<Event> second,
      List<MemberState> states) {
    ScheduledFault scheduledFault =
        new ScheduledFault(
            1, FaultKind.KILL, ScheduledFault.Role.LEADER, Duration.ofSeconds(2), 99);
    return new RunRecording(
        7,
        2,
        0,
        nanos(20_000),
        operations,
        List.of(
            watchRecording(0, WatchRecording.Purpose.EVENT_LOG, first),
            watchRecording(1, WatchRecording.Purpose.EVENT_LOG, second),
            watchRecording(1, WatchRecording.Purpose.CLIENT, first)),
        List.of(new LockHoldRecord(1, "lock/contended/1", 4, nanos(42), nanos(48))),
        List.of(new LeaseLifetimeRecord("life/1", 3, nanos(100), nanos(100), nanos(200), 0)),
        List.of(new CompactionRecord(3, nanos(50), nanos(60))),
        CHANGES,
        BACKUPS,
        List.of(
            new MetricsPoller.Sample(nanos(10), 0, "follower", 5, 0, 0),
            new MetricsPoller.Sample(nanos(20), 0, "follower", 0, 5, 1),
            new MetricsPoller.Sample(nanos(30), 0, "follower", 3, 2, 1),
            new MetricsPoller.Sample(nanos(60), 0, "follower", 5, 0, 1)),
        List.of(
            new FaultRecord(
                scheduledFault,
                "m1",
                nanos(4_000),
                nanos(6_000),
                nanos(7_000),
                900,
                "killed: process [1]")),
        states,
        LEASES);
  }

  /** Returns {@link #VALID} with its membership changes, backups and final states replaced. */
  private static RunRecording with(
      List<MemberChangeRecord> changes, List<BackupRecord> backups, List<MemberState> states) {
    return with(VALID.watchRecordings(), changes, backups, states, LEASES);
  }

  private static RunRecording with(
      List<WatchRecording> watchRecordings,
      List<MemberChangeRecord> changes,
      List<BackupRecord> backups,
      List<MemberState> states,
      List<MemberLeaseState> leaseStates) {
    return new RunRecording(
        VALID.seed(),
        VALID.members(),
        VALID.startNanos(),
        VALID.endNanos(),
        VALID.operations(),
        watchRecordings,
        VALID.lockHolds(),
        VALID.leases(),
        VALID.compactions(),
        changes,
        backups,
        VALID.samples(),
        VALID.faults(),
        states,
        leaseStates);
  }

  private static MemberChangeRecord change(String action, long learner, String outcome) {
    return new MemberChangeRecord(action, 1, learner, outcome, nanos(70), nanos(80));
  }

  private static BackupRecord backup(long floor, long revision, long ceiling, String outcome) {
    return new BackupRecord(1, floor, revision, ceiling, outcome, nanos(70), nanos(80));
  }

  private static List<KeyValue> kvs() {
    return List.of(SECOND, LAST);
  }

  private static List<MemberState> states(String one, String other) {
    List<KeyValue> kvs = kvs();
    return List.of(
        new MemberState(0, 8, 3, one, MEMBER_LIST, kvs),
        new MemberState(1, 8, 3, other, MEMBER_LIST, kvs));
  }

  /** Delivers one event per response, with the lease's delete event delayed until after the TTL. */
  private static WatchRecording watchRecording(
      int member, WatchRecording.Purpose purpose, List<Event> events) {
    List<WatchRecording.TimedResponse> arrivals = new ArrayList<>();
    arrivals.add(
        new WatchRecording.TimedResponse(
            nanos(0), response(0).setWatchId(1).setCreated(true).build()));
    for (Event event : events) {
      long revision = event.getKv().getModRevision();
      long at = revision < 7 ? revision * 10 : revision * 1_000;
      arrivals.add(
          new WatchRecording.TimedResponse(
              nanos(at), response(revision).setWatchId(1).addEvents(event).build()));
    }
    return new WatchRecording(
        member,
        purpose,
        List.of(
            WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[] {0}))
                .setRangeEnd(ByteString.copyFrom(new byte[] {0}))
                .setStartRevision(1)
                .setPrevKv(true)
                .setWatchId(1)
                .build()),
        arrivals,
        "",
        purpose == WatchRecording.Purpose.CLIENT ? 8 : 0);
  }

  private static WatchResponse.Builder response(long revision) {
    return WatchResponse.newBuilder().setHeader(ResponseHeader.newBuilder().setRevision(revision));
  }

  private static List<KvOperation> with(int index, KvOperation other) {
    return replaced(OPERATIONS, index, other);
  }

  private static <T> List<T> replaced(List<T> list, int index, T other) {
    List<T> changed = new ArrayList<>(list);
    changed.set(index, other);
    return changed;
  }

  private static <T> List<T> without(List<T> list, int index) {
    List<T> changed = new ArrayList<>(list);
    changed.remove(index);
    return changed;
  }

  private static KvOperation op(
      long startMillis, long endMillis, KvRequest kvRequest, KvResult kvResult) {
    return new KvOperation("c1", kvRequest, nanos(startMillis), nanos(endMillis), kvResult);
  }

  private static KvResult success(long revision, boolean changed, KeyValue... found) {
    return new KvResult.Success(1, revision, changed, List.of(found));
  }

  private static long nanos(long millis) {
    return millis * 1_000_000;
  }

  private static KeyValue kv(String key, String value, long create, long mod, long version) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version)
        .build();
  }

  private static Event put(KeyValue kv) {
    return Event.newBuilder().setKv(kv).build();
  }

  private static Event delete(String key, long mod, KeyValue previous) {
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(mod))
        .setPrevKv(previous)
        .build();
  }
}
