package io.tidemark.ctl.command.history;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.ChangesResponse;
import io.tidemark.api.tidemarkpb.ConsoleGrpc.ConsoleBlockingStub;
import io.tidemark.api.tidemarkpb.RevisionTimeRequest;
import io.tidemark.api.tidemarkpb.RevisionTimeResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import java.time.Instant;
import java.util.function.Function;
import java.util.function.Predicate;

/** Calls the RPCs that know the time of revisions, which only Tidemark has. Blocks. */
public final class HistoryClient {
  private HistoryClient() {}

  /**
   * Returns the revision that was current at a time.
   *
   * @throws CommandException if the time is ambiguous or in the future, or the server cannot tell
   *     the revision
   */
  public static long revisionAt(ClusterConnection connection, Instant time, boolean linearizable) {
    long millis = time.toEpochMilli();
    RevisionTimeResponse response = search(connection, millis, linearizable);
    if (response.getRevision() != 0) {
      return response.getRevision();
    }
    String cause;
    if (millis > response.getNowMillis()) {
      cause =
          "it is in the future; the member's clock shows "
              + TimeArgument.format(response.getNowMillis());
    } else if (millis < response.getOldestTimeMillis()) {
      cause =
          "it has been compacted, or is from etcd; the oldest available time is "
              + TimeArgument.format(response.getOldestTimeMillis());
    } else {
      cause = "revisions from etcd have no time; give a revision instead";
    }
    throw CommandException.failure(
        "no revision is known for " + TimeArgument.format(millis) + ": " + cause);
  }

  /**
   * Like {@link #revisionAt}, but returns the maximum for a time that the member has not reached.
   */
  static long lastRevisionUpTo(ClusterConnection connection, Instant time) {
    return time.toEpochMilli() > search(connection, time.toEpochMilli(), true).getNowMillis()
        ? Long.MAX_VALUE
        : revisionAt(connection, time, true);
  }

  static RevisionTimeResponse search(
      ClusterConnection connection, long millis, boolean linearizable) {
    RevisionTimeRequest request =
        RevisionTimeRequest.newBuilder()
            .setTimeMillis(millis)
            .setLinearizable(linearizable)
            .build();
    return call(connection, stub -> stub.revisionTime(request));
  }

  /** Returns the cluster's timeline, or the empty string if the server does not tell it. */
  static String timeline(ClusterConnection connection) {
    RevisionTimeRequest request = RevisionTimeRequest.newBuilder().setRevision(1).build();
    try {
      return call(connection, stub -> stub.revisionTime(request)).getTimeline();
    } catch (CommandException unimplemented) {
      return "";
    }
  }

  /** Visits the pages of a listing of changes, until the visitor returns false. */
  static void forEachPage(
      ClusterConnection connection, ChangesRequest first, Predicate<ChangesResponse> visitor) {
    ChangesRequest.Builder request = first.toBuilder();
    ChangesResponse page;
    do {
      page = call(connection, stub -> stub.changes(request.build()));
      if (first.getOnlyDeletedKeys() && !page.getOnlyDeletedKeys()) {
        throw CommandException.badFeature("--deleted needs a member of Tidemark 0.6 or later");
      }
      request.setCursor(page.getCursor());
    } while (visitor.test(page) && page.hasCursor());
  }

  static <T> T call(ClusterConnection connection, Function<ConsoleBlockingStub, T> rpc) {
    try {
      return connection.callWithTokenRefresh(() -> rpc.apply(connection.console()));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION) {
        throw CommandException.failure(String.valueOf(e.getStatus().getDescription()));
      }
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
      throw CommandException.badFeature(
          "the server does not record the times and the changes of revisions;"
              + " with etcd, use get --rev, watch --rev or revert --to-revision");
    }
  }
}
