package io.tidemark.server.service.cluster;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.MemberPromoteRequest;
import io.tidemark.api.etcdserverpb.MemberRemoveRequest;
import io.tidemark.api.etcdserverpb.MemberUpdateRequest;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.clusterconfig.types.PeerUrls;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.member.MemberChange;
import io.tidemark.statemachine.member.MemberTable;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * {@code etcdserverpb.Cluster}: the member list and its changes. Its headers carry no revision, as
 * in etcd.
 */
public final class ClusterService {
  private final Authorizer guard;
  private final ReadHandler reads;
  private final WriteHandler writes;
  private final ReadExecutors lanes;
  private final ResponseHeaders headers;
  private final Config rules;

  /**
   * What this member's flags say about changes.
   *
   * @param token the cluster token, part of new members' ids
   * @param strict refuse changes that could lose the quorum
   * @param learnersMax non-voting members at a time
   */
  public record Config(String token, boolean strict, int learnersMax) {}

  public ClusterService(
      Authorizer guard,
      ReadHandler reads,
      WriteHandler writes,
      ReadExecutors lanes,
      ResponseHeaders headers,
      Config rules) {
    this.guard = guard;
    this.reads = reads;
    this.writes = writes;
    this.lanes = lanes;
    this.headers = headers;
    this.rules = rules;
  }

  public void register(MethodRegistry methods) {
    methods
        .add(ClusterGrpc.getMemberListMethod(), MemberListRequest.parser(), this::memberList)
        .add(ClusterGrpc.getMemberAddMethod(), MemberAddRequest.parser(), this::memberAdd)
        .add(
            ClusterGrpc.getMemberRemoveMethod(),
            MemberRemoveRequest.parser(),
            (request, reply) ->
                change(new MemberChange.Remove(request.getID(), rules.strict()), reply))
        .add(
            ClusterGrpc.getMemberUpdateMethod(),
            MemberUpdateRequest.parser(),
            (request, reply) ->
                change(new MemberChange.Update(request.getID(), request.getPeerURLsList()), reply))
        .add(
            ClusterGrpc.getMemberPromoteMethod(),
            MemberPromoteRequest.parser(),
            (request, reply) ->
                change(new MemberChange.Promote(request.getID(), rules.strict()), reply));
  }

  private void memberList(MemberListRequest request, Responder reply) {
    EtcdError refusal = guard.gate().refusal(reply.headers());
    if (refusal != null) {
      reply.fail(refusal);
      return;
    }
    reads.answer(
        request.getLinearizable(), lanes.quick(), RequiredPermission.KNOWN, reply, this::members);
  }

  private CompositeMessage members(ReadView view) {
    return CompositeMessage.of(
        MemberListResponse.newBuilder()
            .setHeader(headers.message(0))
            .addAllMembers(MemberTable.members(view))
            .build()
            .toByteString());
  }

  private void memberAdd(MemberAddRequest request, Responder reply) {
    Optional<List<URI>> urls = PeerUrls.checked(request.getPeerURLsList());
    if (urls.isEmpty()) {
      reply.fail(EtcdError.MEMBER_BAD_URLS);
      return;
    }
    long seconds = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
    long id = MemberIds.memberId(urls.get(), rules.token(), OptionalLong.of(seconds));
    Member member =
        Member.newBuilder()
            .setID(id)
            .addAllPeerURLs(urls.get().stream().map(URI::toString).toList())
            .setIsLearner(request.getIsLearner())
            .build();
    change(new MemberChange.Add(member, rules.strict(), rules.learnersMax()), reply);
  }

  /** Root's calls look at the caller first. */
  private void change(MemberChange change, Responder reply) {
    EtcdError refusal = guard.gate().refusal(reply.headers());
    if (refusal != null) {
      reply.fail(refusal);
      return;
    }
    guard.pass(reply, RequiredPermission.ADMIN, admission -> writes.changeMembers(change, reply));
  }
}
