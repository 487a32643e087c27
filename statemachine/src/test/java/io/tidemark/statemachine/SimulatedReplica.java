package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.hash.KvHash;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.lease.Lease;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A member's data as the log treats it: a real store that applies the common log at its own pace,
 * loses what it hadn't flushed when it crashes, and may be replaced by a copy of another one's.
 */
final class SimulatedReplica implements AutoCloseable {
  private final Path directory;
  private final SimulatedLog log;
  private AuthStore authority = new AuthStore();
  private MvccStore store;
  private KvStateMachine machine;
  private int copies;
  private long replayed;

  SimulatedReplica(Path directory, SimulatedLog log) {
    this.directory = directory;
    this.log = log;
    this.store = newestCopy();
    this.machine = new KvStateMachine(store, StateMachineFixture.GENESIS, authority);
  }

  private Path place() {
    return directory.resolve(Integer.toString(copies));
  }

  private MvccStore newestCopy() {
    return MvccStore.open(place(), MvccLimits.defaults());
  }

  private long next() {
    return store.applied().index() + 1;
  }

  /** Applies so many entries, or what there is. */
  void apply(int entries) {
    for (long index = next(); index < log.size() && entries > 0; index++, entries--) {
      ByteString bytes = log.bytes(index);
      if (bytes == null) {
        machine.advance(1, index);
      } else {
        log.check(index, machine.apply(1, index, bytes));
      }
      assertEquals(index, store.applied().index());
    }
  }

  void applyAll() {
    apply(Integer.MAX_VALUE);
  }

  /** An entry that is in the store already leaves no trace, however old it is. */
  void applyOld(long index) {
    ByteString bytes = index < next() ? log.bytes(index) : null;
    if (bytes != null) {
      List<Object> before = state();
      assertEquals(List.of(), machine.apply(1, index, bytes).batches());
      assertEquals(before, state());
    }
  }

  void flush() {
    store.flush();
  }

  /** As SIGKILL leaves it; the log has the rest. */
  void crash() {
    long before = next();
    store.closeWithoutFlush();
    open();
    replayed += before - next();
  }

  void restart() {
    long before = next();
    store.close();
    open();
    assertEquals(before, next(), "lost by a clean stop");
  }

  private void open() {
    store = newestCopy();
    authority = new AuthStore();
    machine = new KvStateMachine(store, StateMachineFixture.GENESIS, authority);
  }

  /** Goes on with a copy of another one's data, if that one is ahead. */
  void install(SimulatedReplica other) {
    if (other.next() <= next()) {
      return;
    }
    copies++;
    other.store.checkpoint(place());
    MvccStore old = store;
    store = newestCopy();
    machine = new KvStateMachine(store, StateMachineFixture.GENESIS, authority);
    old.close();
    look();
  }

  int installs() {
    return copies;
  }

  /** Entries that crashes had applied again. */
  long replayed() {
    return replayed;
  }

  /** Compares all that this replica holds with what others held at the same place. */
  void look() {
    if (next() > 0) {
      log.checkState(next() - 1, state());
    }
  }

  private List<Object> state() {
    List<Object> state = new ArrayList<>();
    try (ReadView view = store.view()) {
      KvHash digest = view.hash(view.revision());
      state.addAll(List.of(digest.revision(), digest.compactRevision(), digest.hash()));
      for (SystemTable table : SystemTable.values()) {
        view.tableScan(table, (key, row) -> state.add(key.concat(row)));
      }
    }
    state.add(machine.alarms().all());
    state.add(machine.downgrade());
    state.add(machine.leases().clock());
    Map<Long, Lease> leases = new TreeMap<>(); // in memory they are in no order
    machine.leases().forEach(leases::put);
    state.add(leases);
    return state;
  }

  @Override
  public void close() {
    store.close();
  }
}
