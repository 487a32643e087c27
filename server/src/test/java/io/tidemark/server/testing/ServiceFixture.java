package io.tidemark.server.testing;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.Member;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.RaftReplica;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequireLeaderCheck;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.service.concurrency.ConcurrencyServices;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.server.transport.limits.ByteSemaphore;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.request.RequestLimits;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a member that services are built of, in the hands of a test; nobody needs a name.
 */
public final class ServiceFixture implements AutoCloseable {
  static final int BYTES_MAX = 1 << 21;

  public final ReadExecutors lanes = new ReadExecutors("direct");
  public final MethodRegistry methods = new MethodRegistry(BYTES_MAX);
  public final ResponseHeaders headers = new ResponseHeaders(1, 2, () -> 3);
  public final AdmissionValidator checks =
      new AdmissionValidator(new RequestLimits(128, BYTES_MAX));

  /** Every view that was opened. */
  public final BlockingQueue<ReadView> views = new LinkedBlockingQueue<>();

  public final ManualTimerEventLoop loop = new ManualTimerEventLoop();

  /** The account of the calls' connection; none unless a test sets one. */
  public ByteSemaphore.@Nullable Account responses;

  public final Replica replica;
  public final Authorizer guard;
  public final BackendQuota quota;

  /** Whether the store can't be read any more. */
  public volatile boolean broken;

  /** Whether what the log answers waits in {@link #answers} for the test to hand it over. */
  public volatile boolean holdsAnswers;

  public final BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();

  private final LeaderLossMonitor leaderLoss;

  public ServiceFixture(Member member) {
    Replica whole = new RaftReplica(member.raft());
    replica =
        (Replica)
            Proxy.newProxyInstance(
                Replica.class.getClassLoader(),
                new Class<?>[] {Replica.class},
                (proxy, method, arguments) -> {
                  if (broken && method.getName().equals("view")) {
                    throw new IllegalStateException("the store is closed");
                  }
                  try {
                    Object result = method.invoke(whole, arguments);
                    if (result instanceof ReadView view) {
                      views.add(view);
                    }
                    return holdsAnswers && method.getName().equals("propose")
                        ? held((CompletableFuture<?>) result)
                        : result;
                  } catch (InvocationTargetException e) {
                    throw e.getCause();
                  }
                });
    guard =
        new Authorizer(new RequireLeaderCheck(() -> true), new AnonymousAuthenticator(), replica);
    quota = new BackendQuota(replica, -1, 2);
    leaderLoss = new LeaderLossMonitor("direct", guard.gate(), Duration.ofHours(1));
  }

  private <T> CompletableFuture<T> held(CompletableFuture<T> answer) {
    CompletableFuture<T> late = new CompletableFuture<>();
    var unused = answer.thenAccept(value -> answers.add(() -> late.complete(value)));
    return late;
  }

  /** Serves locks and elections from now on. */
  public void serveQueues() {
    LeaseGrantFactory grants = new LeaseGrantFactory(Duration.ofSeconds(1));
    new ConcurrencyServices(
            new ConcurrencyServices.Dependencies(
                guard, quota, checks, replica, reads(lanes.scans()), lanes, grants),
            leaderLoss,
            headers)
        .register(methods);
  }

  public ReadHandler reads(Executor scans) {
    return new ReadHandler(replica, guard, scans, scans, new MetricRegistry());
  }

  public FakeServerCall call(MethodDescriptor<?, ?> method, MessageLite request) {
    return FakeServerCall.start(methods, method, request, loop, responses);
  }

  @Override
  public void close() {
    leaderLoss.close();
    loop.shutdownNow();
    lanes.close();
  }

  private static final class AnonymousAuthenticator implements Authenticator {
    @Override
    public AuthenticationResult of(Metadata headers, Attributes attributes, AuthState state) {
      return new AuthenticationResult(AuthInfo.ANONYMOUS, null);
    }

    @Override
    public Metadata credentials(Metadata headers) {
      return headers;
    }

    @Override
    public boolean hasToken(Metadata headers) {
      return false;
    }

    @Override
    public boolean isAhead(Metadata headers) {
      return false;
    }
  }

  /** What is to be run later; the test does it. */
  public record Timer(Runnable action, long minutes, ScheduledFuture<?> future) {}

  /** An event loop whose timers are the test's. */
  public static final class ManualTimerEventLoop extends ScheduledThreadPoolExecutor {
    public final BlockingQueue<Timer> timers = new LinkedBlockingQueue<>();

    ManualTimerEventLoop() {
      super(1);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable action, long delay, TimeUnit unit) {
      if (delay == 0) {
        return super.schedule(action, delay, unit);
      }
      ScheduledFuture<?> future = super.schedule(() -> {}, delay, unit);
      timers.add(new Timer(action, unit.toMinutes(delay), future));
      return future;
    }
  }
}
