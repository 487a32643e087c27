package io.tidemark.raftcore.ratis.workaround;

import com.google.common.reflect.Reflection;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.jspecify.annotations.Nullable;

/**
 * Protects the apply thread ({@code StateMachineUpdater}) from the installation of a snapshot,
 * which Ratis does not synchronize with it, finds the cause of its failed write, and ends it after
 * a failure. Thread-safe.
 */
public final class StateMachineUpdaterFix {
  private final RaftServer.Division division;

  /** The configuration entry that the apply thread has read last. Unset on other threads. */
  @SuppressWarnings("ThreadLocalUsage") // the apply thread ends with its division
  private final ThreadLocal<@Nullable LogEntryProto> configuration = new ThreadLocal<>();

  private StateMachineUpdaterFix(RaftServer.Division division) {
    this.division = division;
  }

  /** Makes the apply thread of a started division use {@link #readEntry}. */
  public static StateMachineUpdaterFix install(RaftServer.Division division) {
    StateMachineUpdaterFix fix = new StateMachineUpdaterFix(division);
    RaftLog log = division.getRaftLog();
    Object updater = updater(division);
    Supplier<Object> state = RatisReflection.fieldGetter(updater, "state");
    RaftLog guarded =
        Reflection.newProxy(
            RaftLog.class,
            (proxy, method, arguments) -> {
              if (method.getName().equals("get")) {
                return fix.nextEntry((Long) arguments[0]);
              }
              if (state.get().toString().equals("EXCEPTION")) {
                stopWithoutApplying(updater);
              }
              return method.invoke(log, arguments);
            });
    RatisReflection.setField(updater, "raftLog", guarded);
    return fix;
  }

  /**
   * A closing division waits until the commit index is applied. After a failure the thread applies
   * nothing more, and would loop forever (RATIS-2731). It reads the commit index in each iteration.
   */
  @SuppressWarnings("unchecked")
  private static void stopWithoutApplying(Object updater) {
    ((AtomicReference<Long>) RatisReflection.getField(updater, "stopIndex"))
        .set(RaftLog.INVALID_LOG_INDEX);
  }

  private @Nullable LogEntryProto nextEntry(long index) throws RaftLogIOException {
    LogEntryProto entry = readEntry(division, index);
    if (entry != null && entry.hasConfigurationEntry()) {
      configuration.set(entry);
    }
    return entry;
  }

  /**
   * Finds out whether Ratis has closed the division because it could not save a configuration. It
   * only logs that exception, so this method repeats the write. It does so only on the apply thread
   * and for an entry that is still unapplied, so it never replaces a later configuration. Blocks on
   * disk I/O.
   */
  public void repeatConfigurationWrite(Consumer<IOException> onFailure) {
    LogEntryProto entry = configuration.get();
    configuration.remove();
    if (entry != null && entry.getIndex() > division.getInfo().getLastAppliedIndex()) {
      try {
        ((RaftStorageImpl) division.getRaftStorage()).writeRaftConfiguration(entry);
      } catch (IOException e) {
        onFailure.accept(e);
      }
    }
  }

  /**
   * Returns a committed entry, or null if a snapshot has replaced it. An installation can delete
   * the segment during the read, and Ratis would close the division after that failure.
   */
  public static @Nullable LogEntryProto readEntry(RaftServer.Division division, long index)
      throws RaftLogIOException {
    try {
      return division.getRaftLog().get(index);
    } catch (RaftLogIOException e) {
      if (division.getStateMachine().getLifeCycleState().isPausingOrPaused()) {
        return null;
      }
      throw e;
    }
  }

  /**
   * Returns whether the apply thread is still loading a snapshot. When it finishes, it clears the
   * request to load a further one, and the state machine would stay paused.
   */
  public static boolean isReloading(RaftServer.Division division) {
    return RatisReflection.getField(updater(division), "state").toString().equals("RELOAD");
  }

  private static Object updater(RaftServer.Division division) {
    Object state = RatisReflection.getField(division, "state");
    return ((Supplier<?>) RatisReflection.getField(state, "stateMachineUpdater")).get();
  }
}
