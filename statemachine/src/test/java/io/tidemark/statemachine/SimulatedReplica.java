package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.CompactionHold;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import io.tidemark.statemachine.lease.Lease;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A replica with a real store that applies the shared log. It loses unflushed writes when it
 * crashes and can install another replica's snapshot.
 */
final class SimulatedReplica implements AutoCloseable {
  private static final SupportedLevels LEVELS = TestLevel.addTo(SupportedLevels.IMPLEMENTED);

  private final Path directory;
  private final SimulatedLog log;
  private AuthStore authStore = new AuthStore();
  private MvccStore store;
  private EntryApplier stateMachine;
  private int snapshotInstalls;
  private long replayed;

  SimulatedReplica(Path directory, SimulatedLog log) {
    this.directory = directory;
    this.log = log;
    this.store = openStore();
    this.stateMachine = StateMachineFixture.newStateMachine(store, authStore, LEVELS);
  }

  private Path storeDir() {
    return directory.resolve(Integer.toString(snapshotInstalls));
  }

  private MvccStore openStore() {
    return MvccStore.open(storeDir(), MvccLimits.defaults());
  }

  private long nextIndex() {
    return store.applied().index() + 1;
  }

  /** Applies up to {@code entries} entries. */
  void apply(int entries) {
    for (long index = nextIndex(); index < log.size() && entries > 0; index++, entries--) {
      ByteString bytes = log.bytes(index);
      if (bytes == null) {
        stateMachine.advance(1, index);
      } else {
        try (CompactionHold hold = store.holdCompaction()) {
          log.check(
              index,
              stateMachine.apply(1, index, bytes),
              (command, result) -> StateMachineFixture.complete(command, result, store, hold));
        }
      }
      assertEquals(index, store.applied().index());
    }
  }

  void applyAll() {
    apply(Integer.MAX_VALUE);
  }

  /** Applies an already applied entry again and checks that nothing changes. */
  void reapply(long index) {
    ByteString bytes = index < nextIndex() ? log.bytes(index) : null;
    if (bytes != null) {
      List<Object> before = state();
      assertEquals(List.of(), stateMachine.apply(1, index, bytes).batches());
      assertEquals(before, state());
    }
  }

  void flush() {
    store.flush();
  }

  /** Simulates SIGKILL and reopens the store. Unflushed entries must be replayed from the log. */
  void crash() {
    long before = nextIndex();
    store.closeWithoutFlush();
    open();
    replayed += before - nextIndex();
  }

  void restart() {
    long before = nextIndex();
    store.close();
    open();
    assertEquals(before, nextIndex(), "a clean shutdown lost applied entries");
  }

  private void open() {
    store = openStore();
    authStore = new AuthStore();
    stateMachine = StateMachineFixture.newStateMachine(store, authStore, LEVELS);
  }

  /** Replaces the store with a checkpoint of {@code other}, if that replica is ahead. */
  void installSnapshotFrom(SimulatedReplica other) {
    if (other.nextIndex() <= nextIndex()) {
      return;
    }
    snapshotInstalls++;
    other.store.checkpoint(storeDir());
    MvccStore old = store;
    store = openStore();
    stateMachine = StateMachineFixture.newStateMachine(store, authStore, LEVELS);
    old.close();
    verifyState();
  }

  int snapshotInstalls() {
    return snapshotInstalls;
  }

  /** Returns the number of entries that had to be replayed after crashes. */
  long replayed() {
    return replayed;
  }

  /** Compares this replica's full state with the other replicas' state at the same index. */
  void verifyState() {
    if (nextIndex() > 0) {
      log.checkState(nextIndex() - 1, state());
    }
  }

  private List<Object> state() {
    List<Object> state = new ArrayList<>();
    try (ReadView view = store.view()) {
      KvHash kvHash = view.hash(view.revision());
      state.addAll(List.of(kvHash.revision(), kvHash.compactRevision(), kvHash.hash()));
      for (SystemTable systemTable : SystemTable.values()) {
        view.tableScan(systemTable, (key, row) -> state.add(key.concat(row)));
      }
    }
    state.add(stateMachine.alarms());
    state.add(stateMachine.clusterVersion());
    Map<Long, Lease> leases = new TreeMap<>(); // sorted, because the lease table is unordered
    stateMachine.leases().forEach(leases::put);
    state.add(leases);
    return state;
  }

  @Override
  public void close() {
    store.close();
  }
}
