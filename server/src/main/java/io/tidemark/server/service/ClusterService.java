package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.MemberPromoteResponse;
import io.tidemark.api.etcdserverpb.MemberRemoveResponse;
import io.tidemark.api.etcdserverpb.MemberUpdateResponse;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.clusterconfig.types.PeerUrls;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.OptionHeaders;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.Command;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@code etcdserverpb.Cluster}: the member list and membership changes. As in etcd, its
 * response headers carry no revision.
 *
 * @param clusterToken the cluster token, an input to the IDs of new members
 * @param strictReconfigCheck whether to reject changes that could cause a loss of quorum
 * @param maxLearners the maximum number of learners in the cluster
 */
public record ClusterService(
    ServiceContext context,
    String clusterToken,
    boolean strictReconfigCheck,
    int maxLearners,
    InitialMemberNames names) {
  private static final Metadata.Key<String> READ_REPLICA =
      Metadata.Key.of("tidemark-read-replica", Metadata.ASCII_STRING_MARSHALLER);

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(ClusterGrpc.getMemberListMethod(), this::memberList)
        .add(ClusterGrpc.getMemberAddMethod(), this::memberAdd)
        .add(
            ClusterGrpc.getMemberRemoveMethod(),
            (request, responder) ->
                changeMembers(
                    MemberChanges.remove(request.getID(), strictReconfigCheck),
                    MemberRemoveResponse.newBuilder(),
                    responder))
        .add(
            ClusterGrpc.getMemberUpdateMethod(),
            (request, responder) ->
                changeMembers(
                    MemberChanges.update(request.getID(), request.getPeerURLsList()),
                    MemberUpdateResponse.newBuilder(),
                    responder))
        .add(
            ClusterGrpc.getMemberPromoteMethod(),
            (request, responder) ->
                changeMembers(
                    MemberChanges.promote(request.getID(), strictReconfigCheck),
                    MemberPromoteResponse.newBuilder(),
                    responder));
  }

  private void memberList(MemberListRequest request, Responder responder) {
    context.shortRead(
        request.getLinearizable(),
        RequiredPermission.AUTHENTICATED,
        responder,
        this::memberListResponse);
  }

  private ByteString memberListResponse(ReadView view) {
    return MemberListResponse.newBuilder()
        .setHeader(context.header(0))
        .addAllMembers(
            context.writeHandler().admin().withPendingVoters(MemberTable.members(view)).stream()
                .map(names::withName)
                .toList())
        .build()
        .toByteString();
  }

  private void memberAdd(MemberAddRequest request, Responder responder) {
    Optional<List<URI>> urls = PeerUrls.parse(request.getPeerURLsList());
    if (urls.isEmpty()) {
      responder.fail(EtcdError.MEMBER_BAD_URLS);
      return;
    }
    boolean readReplica;
    try {
      readReplica =
          Objects.requireNonNullElse(OptionHeaders.flag(responder.headers(), READ_REPLICA), false);
    } catch (IllegalArgumentException e) {
      responder.fail(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
      return;
    }
    long seconds = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
    long id = MemberIds.memberId(urls.get(), clusterToken, OptionalLong.of(seconds));
    Member member =
        Member.newBuilder()
            .setID(id)
            .addAllPeerURLs(urls.get().stream().map(URI::toString).toList())
            .setIsLearner(request.getIsLearner())
            .build();
    changeMembers(
        readReplica
            ? MemberChanges.addReadReplica(member)
            : MemberChanges.add(member, strictReconfigCheck, maxLearners),
        MemberAddResponse.newBuilder(),
        responder);
  }

  private void changeMembers(Command change, Message.Builder response, Responder responder) {
    context
        .writeHandler()
        .propose(change, responder, encoded -> names.withNames(encoded, response));
  }
}
