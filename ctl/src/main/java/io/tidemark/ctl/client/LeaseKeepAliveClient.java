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

/** One renewal of a lease. */
public final class LeaseKeepAliveClient {
  private LeaseKeepAliveClient() {}

  /** The answer; blocks for the command's time-out at most, unless it has to log in again. */
  public static LeaseKeepAliveResponse keepAliveOnce(ClusterConnection clusterConnection, long id) {
    return clusterConnection.callWithTokenRefresh(() -> send(newStub(clusterConnection), id));
  }

  /** Like {@link #keepAliveOnce}, but retries transient failures until {@code deadline}. */
  public static LeaseKeepAliveResponse keepAliveBefore(
      Deadline deadline, ClusterConnection clusterConnection, long id) {
    return clusterConnection.callWithRetry(
        () -> !deadline.isExpired(),
        () -> {
          LeaseBlockingV2Stub stub = newStub(clusterConnection);
          Deadline timeout = Objects.requireNonNull(stub.getCallOptions().getDeadline());
          return send(stub.withDeadline(deadline.minimum(timeout)), id);
        });
  }

  private static LeaseBlockingV2Stub newStub(ClusterConnection clusterConnection) {
    return clusterConnection.withCommandTimeout(
        LeaseGrpc.newBlockingV2Stub(clusterConnection.channel()));
  }

  private static LeaseKeepAliveResponse send(LeaseBlockingV2Stub stub, long id) {
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = stub.leaseKeepAlive();
    try {
      call.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      LeaseKeepAliveResponse response = call.read();
      if (response == null) {
        throw Status.UNAVAILABLE.withDescription("no answer").asRuntimeException();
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
