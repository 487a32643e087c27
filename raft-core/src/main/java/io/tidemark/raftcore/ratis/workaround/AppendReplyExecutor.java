package io.tidemark.raftcore.ratis.workaround;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.ForwardingExecutorService;

/**
 * Makes a follower build its AppendEntries responses on the event loop that writes them.
 *
 * <p>Ratis builds each response on its server thread pool, which adds a thread switch to every
 * write. This class wraps that pool and diverts only the response tasks. All other tasks stay on
 * the pool, because some of them block on other members.
 */
public final class AppendReplyExecutor extends ForwardingExecutorService {
  private static final String EXECUTOR_FIELD = "serverExecutor";

  /**
   * Identifies the response tasks: they are the only ones that Ratis submits to the pool through
   * {@code whenCompleteAsync}.
   */
  private static final Class<?> REPLY_TASK_CLASS = replyTaskClass();

  private final ExecutorService pool;
  private final Executor eventLoop;

  AppendReplyExecutor(ExecutorService pool, Executor eventLoop) {
    this.pool = pool;
    this.eventLoop = eventLoop;
  }

  /** Replaces the division's executor. Must be called before the division starts. */
  public static void install(RaftServer.Division division, Executor eventLoop) {
    ExecutorService pool = (ExecutorService) RatisReflection.getField(division, EXECUTOR_FIELD);
    RatisReflection.trySetField(division, EXECUTOR_FIELD, new AppendReplyExecutor(pool, eventLoop));
  }

  @Override
  protected ExecutorService delegate() {
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    (task.getClass() == REPLY_TASK_CLASS ? eventLoop : pool).execute(task);
  }

  private static Class<?> replyTaskClass() {
    List<Runnable> tasks = new ArrayList<>();
    var unused =
        CompletableFuture.completedFuture(0).whenCompleteAsync((value, failure) -> {}, tasks::add);
    return tasks.get(0).getClass();
  }
}
