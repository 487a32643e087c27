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
  public static LeaseKeepAliveResponse once(ClusterConnection connection, long id) {
    return connection.lasting(() -> ask(limited(connection), id));
  }

  /** The same, and no longer than until {@code end}. */
  public static LeaseKeepAliveResponse before(Deadline end, ClusterConnection connection, long id) {
    return connection.lasting(
        () -> {
          LeaseBlockingV2Stub stub = limited(connection);
          Deadline timeout = Objects.requireNonNull(stub.getCallOptions().getDeadline());
          return ask(stub.withDeadline(end.minimum(timeout)), id);
        });
  }

  private static LeaseBlockingV2Stub limited(ClusterConnection connection) {
    return connection.limited(LeaseGrpc.newBlockingV2Stub(connection.channel()));
  }

  private static LeaseKeepAliveResponse ask(LeaseBlockingV2Stub stub, long id) {
    BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call = stub.leaseKeepAlive();
    try {
      call.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      LeaseKeepAliveResponse answer = call.read();
      if (answer == null) {
        throw Status.UNAVAILABLE.withDescription("no answer").asRuntimeException();
      }
      return answer;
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
