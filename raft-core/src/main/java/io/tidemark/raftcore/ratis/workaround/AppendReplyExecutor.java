package io.tidemark.raftcore.ratis.workaround;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.ForwardingExecutorService;

/**
 * Has a follower make its answers to the leader on the network thread that writes them. Ratis's
 * pool, which would be woken in between, keeps its other tasks: some of them wait for other
 * members.
 */
public final class AppendReplyExecutor extends ForwardingExecutorService {
  private static final String EXECUTOR_FIELD = "serverExecutor";

  /** Answers are all that Ratis gives the pool by {@code whenCompleteAsync}. */
  private static final Class<?> REPLY_TASK_CLASS = replyTaskClass();

  private final ExecutorService pool;
  private final Executor eventLoop;

  AppendReplyExecutor(ExecutorService pool, Executor eventLoop) {
    this.pool = pool;
    this.eventLoop = eventLoop;
  }

  /** Before the division's start. */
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
