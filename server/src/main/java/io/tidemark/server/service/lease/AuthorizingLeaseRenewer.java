package io.tidemark.server.service.lease;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.member.lease.LeaseRequestBatcher;
import io.tidemark.member.lease.LeaseResult;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.statemachine.lease.LeaseReader;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews leases for one keep-alive stream, after checking that the user may write all keys attached
 * to the lease. The check reads from disk, so it runs on a read thread. The root role needs no such
 * check. Thread-safe.
 */
record AuthorizingLeaseRenewer(
    ServiceContext context,
    LeaseRequestBatcher keepAlives,
    Metadata credentials,
    Attributes attributes) {
  private static final Logger LOG = LoggerFactory.getLogger(AuthorizingLeaseRenewer.class);

  /**
   * Authorizes and renews a lease. The future never fails, and never completes once the scope is
   * closed. The renewal counts as pending for as long as it is queued, even then.
   */
  CompletableFuture<LeaseResult> renew(long id, ClientAccount client, CallScope scope) {
    if (!context.authorizer().authState().isEnabled()) {
      return counted(keepAlives.request(id), client, scope);
    }
    CompletableFuture<Optional<EtcdError>> ready =
        context.authorizer().needsReadBarrier(credentials)
            ? counted(context.authorizer().readBarrier(), client, scope)
            : CompletableFuture.completedFuture(Optional.empty());
    return ready.thenCompose(failure ->
        failure.isPresent() ? failed(failure.get()) : authorizeAndRenew(id, client, scope));
  }

  private static <T> CompletableFuture<T> counted(
      CompletableFuture<T> step, ClientAccount client, CallScope scope) {
    client.add(Usage.PENDING_RENEWALS, 1);
    return scope.bind(
        step.whenComplete((result, failure) -> client.add(Usage.PENDING_RENEWALS, -1)));
  }

  private CompletableFuture<LeaseResult> authorizeAndRenew(
      long id, ClientAccount client, CallScope scope) {
    if (context
            .authorizer()
            .authorize(credentials, attributes, RequiredPermission.ADMIN)
            .rejection()
        == null) {
      return counted(keepAlives.request(id), client, scope);
    }
    // Priorities do not apply to renewals: the lease of a low-priority client must not expire.
    Flow flow = new Flow(client, Priority.NORMAL);
    Executor executor =
        task ->
            context
                .readExecutors()
                .leaseRenewals()
                .execute(
                    new FairExecutor.Task(flow, FairExecutor.TASK_OVERHEAD_BYTES, scope, task));
    Supplier<@Nullable AuthorizingLeaseRenewer> open = scope.hold(this);
    Supplier<Optional<EtcdError>> check =
        () -> {
          AuthorizingLeaseRenewer renewer = open.get();
          return Optional.ofNullable(
              renewer == null ? EtcdError.CANCELED : renewer.checkPermission(id));
        };
    try {
      return counted(CompletableFuture.supplyAsync(check, executor), client, scope)
          .thenCompose(rejection ->
              rejection.isPresent()
                  ? failed(rejection.get())
                  : counted(keepAlives.request(id), client, scope))
          .exceptionally(storeClosed -> {
            LOG.atWarn()
                .addKeyValue("lease-id", Long.toHexString(id))
                .addKeyValue("error", storeClosed.toString())
                .log("failed to renew lease");
            return new LeaseResult.Failed(EtcdError.STOPPED);
          });
    } catch (RejectedExecutionException stopped) {
      return failed(EtcdError.STOPPED);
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

  private static CompletableFuture<LeaseResult> failed(EtcdError error) {
    return CompletableFuture.completedFuture(new LeaseResult.Failed(error));
  }
}
