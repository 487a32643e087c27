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
  private static final String POOL = "serverExecutor";

  /** Answers are all that Ratis gives the pool by {@code whenCompleteAsync}. */
  private static final Class<?> ANSWER = answerTask();

  private final ExecutorService pool;
  private final Executor network;

  AppendReplyExecutor(ExecutorService pool, Executor network) {
    this.pool = pool;
    this.network = network;
  }

  /** Before the division's start. */
  public static void arrange(RaftServer.Division division, Executor network) {
    ExecutorService pool = (ExecutorService) RatisReflection.read(division, POOL);
    RatisReflection.replace(division, POOL, new AppendReplyExecutor(pool, network));
  }

  @Override
  protected ExecutorService delegate() {
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    (task.getClass() == ANSWER ? network : pool).execute(task);
  }

  private static Class<?> answerTask() {
    List<Runnable> tasks = new ArrayList<>();
    var unused =
        CompletableFuture.completedFuture(0).whenCompleteAsync((value, failure) -> {}, tasks::add);
    return tasks.get(0).getClass();
  }
}
