package io.tidemark.tools.bench.client;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import java.time.Duration;

/**
 * The fields of a member's Status response that the benchmarks use.
 *
 * @param leaderId the leader's member ID, or 0 if the member has no leader
 */
public record BenchMemberStatus(long memberId, long leaderId, long term, long dbSizeBytes) {

  /**
   * Calls Status on a member, blocking for up to {@code timeout}.
   *
   * @throws BenchException if the RPC fails
   */
  public static BenchMemberStatus fetch(BenchEndpoint benchEndpoint, Duration timeout) {
    StatusResponse status =
        BenchAdminClient.invoke(
            benchEndpoint,
            timeout,
            MaintenanceGrpc::newBlockingStub,
            stub -> stub.status(StatusRequest.getDefaultInstance()));
    return new BenchMemberStatus(
        status.getHeader().getMemberId(),
        status.getLeader(),
        status.getRaftTerm(),
        status.getDbSize());
  }

  public boolean isLeader() {
    return leaderId != 0 && leaderId == memberId;
  }
}
