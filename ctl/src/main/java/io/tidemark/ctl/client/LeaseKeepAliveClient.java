package io.tidemark.ctl.client;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc.LeaseBlockingV2Stub;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import java.util.Objects;

/** Sends single lease keep-alives, each on a new stream. */
public final class LeaseKeepAliveClient {
  private LeaseKeepAliveClient() {}

  /**
   * Sends one keep-alive and returns the response. Blocks for up to the command timeout, or longer
   * if the auth token must be refreshed.
   */
  public static LeaseKeepAliveResponse keepAliveOnce(ClusterConnection connection, long id) {
    return connection.callWithTokenRefresh(() -> send(newStub(connection), id));
  }

  /**
   * Sends one keep-alive like {@link #keepAliveOnce}, but retries transient failures until {@code
   * deadline}.
   */
  public static LeaseKeepAliveResponse keepAliveBefore(
      Deadline deadline, ClusterConnection connection, long id) {
    return connection.callWithRetry(
        () -> !deadline.isExpired(),
        () -> {
          LeaseBlockingV2Stub stub = newStub(connection);
          Deadline timeout = Objects.requireNonNull(stub.getCallOptions().getDeadline());
          return send(stub.withDeadline(deadline.minimum(timeout)), id);
        });
  }

  private static LeaseBlockingV2Stub newStub(ClusterConnection connection) {
    return connection.withCommandTimeout(LeaseGrpc.newBlockingV2Stub(connection.channel()));
  }

  private static LeaseKeepAliveResponse send(LeaseBlockingV2Stub stub, long id) {
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = stub.leaseKeepAlive();
    try {
      call.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      LeaseKeepAliveResponse response = call.read();
      if (response == null) {
        throw Status.UNAVAILABLE
            .withDescription("keep-alive stream closed without a response")
            .asRuntimeException();
      }
      return response;
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    } finally {
      call.cancel("done", null);
    }
  }
}
