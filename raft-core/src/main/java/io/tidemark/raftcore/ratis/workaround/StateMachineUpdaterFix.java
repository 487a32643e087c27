package io.tidemark.raftcore.ratis.workaround;

import com.google.common.reflect.Reflection;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Protects the apply thread ({@code StateMachineUpdater}) from the installation of a snapshot,
 * which Ratis does not synchronize with it. Thread-safe.
 */
public final class StateMachineUpdaterFix {
  private StateMachineUpdaterFix() {}

  /** Makes the apply thread of a started division use {@link #readEntry}. */
  public static void install(RaftServer.Division division) {
    RaftLog log = division.getRaftLog();
    RaftLog guarded =
        Reflection.newProxy(
            RaftLog.class,
            (proxy, method, arguments) ->
                method.getName().equals("get")
                    ? readEntry(division, (Long) arguments[0])
                    : method.invoke(log, arguments));
    RatisReflection.setField(updater(division), "raftLog", guarded);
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
