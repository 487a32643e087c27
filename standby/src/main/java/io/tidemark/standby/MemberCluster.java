package io.tidemark.standby;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.member.store.LocalStore;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.grpc.StandbyCalls;
import io.tidemark.statemachine.command.Command;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The cluster of a running member. Thread-safe. */
record MemberCluster(LocalCluster.Settings settings, StandbyService.Dependencies member)
    implements LocalCluster {
  @Override
  public LocalStore store() {
    return member.store();
  }

  @Override
  public boolean leads() {
    return member.leads().getAsBoolean();
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public long wallMillis() {
    return System.currentTimeMillis();
  }

  @Override
  public Runnable submit(StandbyCommand.Builder command) {
    CompletableFuture<Optional<EtcdError>> failure = tryPropose(command);
    return () -> StandbyCalls.await(failure).ifPresent(MemberCluster::fail);
  }

  /** Returns a future of the command's error, if any. */
  CompletableFuture<Optional<EtcdError>> tryPropose(StandbyCommand.Builder command) {
    return member
        .proposals()
        .propose(Command.of(m -> m.setStandby(command)))
        .thenApply(ProposalResult::failure);
  }

  @Override
  public void catchUp() {
    if (StandbyCalls.await(member.reads().readBarrier())
        instanceof ReadBarrierResult.Failed(EtcdError error)) {
      fail(error);
    }
  }

  private static void fail(EtcdError error) {
    String remedy =
        error.code() == Status.Code.UNAVAILABLE.value()
            ? "; a majority of its members must be running"
            : "";
    throw Status.UNAVAILABLE
        .withDescription("in the standby: " + error.message() + remedy)
        .asRuntimeException();
  }

  @Override
  public boolean await(BooleanSupplier condition, Duration timeout) {
    return StandbyCalls.await(when(condition, timeout));
  }

  /** Returns a future that tells whether an applied entry has made a condition true in time. */
  CompletableFuture<Boolean> when(BooleanSupplier condition, Duration timeout) {
    CompletableFuture<Boolean> met = new CompletableFuture<>();
    check(condition, met, timeout.toNanos());
    return met.completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void check(BooleanSupplier condition, CompletableFuture<Boolean> met, long timeoutNanos) {
    long index = member.applied().get();
    if (condition.getAsBoolean()) {
      met.complete(true);
    } else if (!met.isDone()) {
      member
          .applied()
          .whenReached(index + 1, () -> check(condition, met, timeoutNanos), timeoutNanos);
    }
  }
}
