package io.tidemark.server.testing;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.RaftMember;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.Member;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.request.WritePipeline;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.CallInterceptors;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.service.concurrency.ConcurrencyServices;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.request.RequestLimits;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Creates the components that gRPC services depend on, with hooks for fault injection. All calls
 * are anonymous.
 */
public final class ServiceFixture implements AutoCloseable {
  static final int MAX_MESSAGE_BYTES = 1 << 21;

  public final ReadExecutors readExecutors =
      new ReadExecutors("direct", MemoryBudget.DEFAULT.heap());
  public volatile CallClassifier classifier = CallClassifier.BY_CONNECTION;
  public final MethodRegistry methodRegistry =
      new MethodRegistry(
          MAX_MESSAGE_BYTES,
          64 << 20,
          new ClientRegistry(),
          CallInterceptors.unobserved(
              ReadinessGate.alreadyOpen(),
              CallFilter.ALLOW_ALL,
              (headers, attributes, requested) ->
                  classifier.classify(headers, attributes, requested)));
  public final ResponseHeaders responseHeaders = new ResponseHeaders(1, 2, () -> 3);

  /** The limits of the contexts that are created afterwards. */
  public AdmissionValidator validator =
      new AdmissionValidator(new RequestLimits(128, MAX_MESSAGE_BYTES));

  public final ScheduledExecutorService eventLoop = Executors.newSingleThreadScheduledExecutor();

  /** The pool of the calls; null for an ample one. */
  public @Nullable MemoryPool pool;

  /** Decides the read limits of the contexts that are created afterwards. */
  public MemoryBudget.Heap heap = MemoryBudget.DEFAULT.heap();

  public final LocalStore store;
  public final Authorizer authorizer;
  public final BackendQuota backendQuota;

  /** If true, opening a read view throws, as it does on a closed store. */
  public volatile boolean storeClosed;

  /** If true, proposal results are held in {@link #deferredResults} until the test runs them. */
  public volatile boolean deferProposalResults;

  public final BlockingQueue<Runnable> deferredResults = new LinkedBlockingQueue<>();

  private final RaftMember raft;
  private final Proposals proposals;
  private final StreamTerminator streamTerminator;

  public ServiceFixture(Member member) {
    raft = member.raft();
    store = intercept(LocalStore.class, raft.store());
    proposals = intercept(Proposals.class, raft.proposals());
    Authenticator anonymous =
        new Authenticator((token, state) -> AuthenticationResult.ANONYMOUS, false);
    authorizer = new Authorizer(anonymous, store.authStore(), raft.reads());
    backendQuota = new BackendQuota(store, proposals, -1, raft.prober()::memory, () -> false, 2);
    streamTerminator = new StreamTerminator("direct", () -> true, Duration.ofHours(1));
  }

  private <T> T intercept(Class<T> port, T delegate) {
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (proxy, method, arguments) -> {
              if (storeClosed && method.getName().equals("view")) {
                throw new IllegalStateException("the store is closed");
              }
              try {
                Object result = method.invoke(delegate, arguments);
                return deferProposalResults && method.getName().equals("propose")
                    ? defer((CompletableFuture<?>) result)
                    : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  private <T> CompletableFuture<T> defer(CompletableFuture<T> result) {
    CompletableFuture<T> deferred = new CompletableFuture<>();
    var unused = result.thenAccept(value -> deferredResults.add(() -> deferred.complete(value)));
    return deferred;
  }

  /** Registers the Lock and Election services. */
  public void registerLockAndElectionServices() {
    LeaseGrantFactory grants = new LeaseGrantFactory(Duration.ofSeconds(1));
    new ConcurrencyServices(newContext(), streamTerminator, raft.watchableStore(), grants)
        .register(methodRegistry);
  }

  public ServiceContext newContext() {
    ReadHandler readHandler = newReadHandler(readExecutors.scans());
    return new ServiceContext(
        store,
        proposals,
        authorizer,
        validator,
        readExecutors,
        readHandler,
        new WriteHandler(
            new WritePipeline(store, backendQuota, validator, authorizer, proposals),
            raft.admin(),
            store,
            readHandler,
            readExecutors.shortReads(),
            responseHeaders),
        responseHeaders);
  }

  public ReadHandler newReadHandler(Executor scans) {
    return new ReadHandler(store, authorizer, scans, scans, heap, new MetricRegistry());
  }

  public FakeServerCall call(MethodDescriptor<?, ?> method, MessageLite request) {
    return FakeServerCall.start(methodRegistry, method, request, eventLoop, pool);
  }

  public FakeServerCall callPaused(MethodDescriptor<?, ?> method, MessageLite request) {
    var definition = Objects.requireNonNull(methodRegistry.find(method.getFullMethodName()));
    return FakeServerCall.startPaused(definition, request, eventLoop, pool);
  }

  @Override
  public void close() {
    streamTerminator.close();
    eventLoop.shutdownNow();
    readExecutors.close();
  }
}
