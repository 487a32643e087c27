package io.tidemark.server.service.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.ChildrenRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.api.tidemarkpb.MemberFigures;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.List;

/**
 * {@code tidemarkpb.Console}. Reads are this member's own, never behind a barrier: whoever looks at
 * a member wants to see that member.
 */
public final class ConsoleService {
  private static final int VERSIONS_MAX = 100;
  private static final int VERSIONS_DEFAULT = 20;

  /** Versions of a key may be large; an answer stays near this size. */
  private static final int HISTORY_BYTES = 4 << 20;

  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

  private final Authorizer guard;
  private final Replica replica;
  private final ReadHandler reads;
  private final ReadExecutors lanes;
  private final ResponseHeaders headers;

  public ConsoleService(
      Authorizer guard,
      Replica replica,
      ReadHandler reads,
      ReadExecutors lanes,
      ResponseHeaders headers) {
    this.guard = guard;
    this.replica = replica;
    this.reads = reads;
    this.lanes = lanes;
    this.headers = headers;
  }

  public void register(MethodRegistry methods) {
    methods
        .add(ConsoleGrpc.getMembersMethod(), MembersRequest.parser(), this::members)
        .add(ConsoleGrpc.getChildrenMethod(), ChildrenRequest.parser(), this::children)
        .add(ConsoleGrpc.getHistoryMethod(), HistoryRequest.parser(), this::history);
  }

  /** Some user sees figures; only root sees which keys are watched. */
  private void members(MembersRequest request, Responder reply) {
    guard.pass(
        reply,
        RequiredPermission.KNOWN,
        admission -> {
          boolean root = guard.admit(reply, RequiredPermission.ADMIN).refusal() == null;
          reply.faultOn(replica.everyone().thenAccept(views -> send(reply, members(views, root))));
        });
  }

  private MembersResponse members(List<MemberView> views, boolean root) {
    MembersResponse.Builder response =
        MembersResponse.newBuilder().setHeader(headers.message(replica.revision()));
    views.forEach(view -> response.addMembers(root ? view : withoutKeys(view)));
    return response.build();
  }

  private static MemberView withoutKeys(MemberView view) {
    MemberView.Builder copy = view.toBuilder();
    if (view.hasFigures()) {
      MemberFigures.Builder figures = copy.getFiguresBuilder();
      figures.getWatchersBuilder().clearSlowest();
    }
    return copy.build();
  }

  private void children(ChildrenRequest request, Responder reply) {
    if (request.getSeparator().isEmpty()) {
      reply.fail(Status.INVALID_ARGUMENT.withDescription("console: separator is not provided"));
      return;
    }
    if (!request.getAfter().isEmpty() && !request.getAfter().startsWith(request.getPrefix())) {
      // It would go on among keys that nobody asked the caller's right for.
      reply.fail(Status.INVALID_ARGUMENT.withDescription("console: after is not below prefix"));
      return;
    }
    KeyRange range = KeyRange.prefix(request.getPrefix());
    ByteString first = range.key().isEmpty() ? FIRST_KEY : range.key();
    reads.answer(
        false,
        lanes.scans(),
        permissions -> permissions.checkRead(first, range.rangeEnd()),
        reply,
        view ->
            spliced(
                KeyTreeLister.read(view, request)
                    .setHeader(headers.message(view.revision()))
                    .build()));
  }

  private void history(HistoryRequest request, Responder reply) {
    if (request.getKey().isEmpty()) {
      reply.fail(EtcdError.EMPTY_KEY);
      return;
    }
    reads.answer(
        false,
        lanes.scans(),
        permissions -> permissions.checkRead(request.getKey(), ByteString.EMPTY),
        reply,
        view -> spliced(versions(view, request)));
  }

  private HistoryResponse versions(ReadView view, HistoryRequest request) {
    int limit = limit(request.getLimit(), VERSIONS_DEFAULT, VERSIONS_MAX);
    HistoryResponse.Builder response =
        HistoryResponse.newBuilder()
            .setHeader(headers.message(view.revision()))
            .setCompactRevision(view.compactRevision());
    int[] bytes = {0};
    view.forEachVersion(
        request.getKey(),
        request.getBefore(),
        version -> {
          if (response.getVersionsCount() == limit || bytes[0] > HISTORY_BYTES) {
            response.setMore(true);
            return false;
          }
          KeyVersion.Builder shown = KeyVersion.newBuilder().setRevision(version.revision());
          if (version.kv() == null) {
            response.addVersions(shown.setDeleted(true));
          } else {
            response.addVersions(shown.setKv(version.kv()));
            bytes[0] += version.kv().getSerializedSize();
          }
          return true;
        });
    return response.build();
  }

  /** A wish within bounds; 0 and what looks negative stand for the default. */
  static int limit(int wish, int usual, int most) {
    return wish <= 0 ? usual : Math.min(wish, most);
  }

  private static CompositeMessage spliced(MessageLite message) {
    return CompositeMessage.of(message.toByteString());
  }

  private static void send(Responder reply, MessageLite message) {
    reply.send(spliced(message));
  }
}
