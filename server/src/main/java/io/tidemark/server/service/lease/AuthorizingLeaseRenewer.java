package io.tidemark.server.service.lease;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.member.lease.KeepAliveBatcher;
import io.tidemark.member.lease.KeepAliveResult;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.statemachine.lease.LeaseReader;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews leases for one keep-alive stream, after checking that the user may write all keys attached
 * to the lease. The check reads from disk, so it runs on a read thread. Thread-safe.
 */
record AuthorizingLeaseRenewer(
    ServiceContext context,
    KeepAliveBatcher keepAlives,
    Metadata credentials,
    Attributes attributes) {
  private static final Logger LOG = LoggerFactory.getLogger(AuthorizingLeaseRenewer.class);

  /** Authorizes and renews a lease. The future never completes exceptionally. */
  CompletableFuture<KeepAliveResult> renew(long id, ClientAccount client) {
    if (!context.authorizer().authState().isEnabled()) {
      return keepAlives.keepAlive(id);
    }
    CompletableFuture<Optional<EtcdError>> ready =
        context.authorizer().needsReadBarrier(credentials)
            ? context.authorizer().readBarrier()
            : CompletableFuture.completedFuture(Optional.empty());
    return ready.thenCompose(
        failure -> failure.isPresent() ? failed(failure.get()) : authorizeAndRenew(id, client));
  }

  private CompletableFuture<KeepAliveResult> authorizeAndRenew(long id, ClientAccount client) {
    // Priorities do not apply to renewals: the lease of a low-priority client must not expire.
    Flow flow = new Flow(client, Priority.NORMAL);
    Executor executor =
        check ->
            context
                .readExecutors()
                .leaseRenewals()
                .execute(new FairExecutor.Task(flow, FairExecutor.TASK_OVERHEAD_BYTES, check));
    try {
      return CompletableFuture.supplyAsync(() -> Optional.ofNullable(checkPermission(id)), executor)
          .thenCompose(
              rejection ->
                  rejection.isPresent() ? failed(rejection.get()) : keepAlives.keepAlive(id))
          .exceptionally(
              storeClosed -> {
                LOG.atWarn()
                    .addKeyValue("lease-id", Long.toHexString(id))
                    .addKeyValue("error", storeClosed.toString())
                    .log("failed to renew lease");
                return new KeepAliveResult.Failed(EtcdError.STOPPED);
              });
    } catch (RejectedExecutionException full) {
      return failed(EtcdError.TOO_MANY_REQUESTS);
    }
  }

  private @Nullable EtcdError checkPermission(long id) {
    RequiredPermission required = permissionChecker -> permissionChecker.checkLeaseWrite(id);
    try (ReadView view = context.store().view()) {
      return context
          .authorizer()
          .authorize(credentials, attributes, required, LeaseReader.keyLookup(view))
          .rejection();
    }
  }

  private static CompletableFuture<KeepAliveResult> failed(EtcdError error) {
    return CompletableFuture.completedFuture(new KeepAliveResult.Failed(error));
  }
}
