package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.request.AdmissionValidator;
import java.util.function.Function;

/** The components with which the gRPC services of a member check and execute their requests. */
public record ServiceContext(
    LocalStore store,
    Proposals proposals,
    Authorizer authorizer,
    AdmissionValidator validator,
    ReadExecutors readExecutors,
    ReadHandler readHandler,
    WriteHandler writeHandler,
    ResponseHeaders responseHeaders) {
  /** Returns this member's response header with the given revision. */
  public ResponseHeader header(long revision) {
    return responseHeaders.build(revision);
  }

  /** Runs a read of a small, bounded number of keys; see {@link ReadHandler#read}. */
  public void shortRead(
      boolean linearizable,
      RequiredPermission required,
      Responder responder,
      Function<ReadView, ByteString> reader) {
    readHandler.read(linearizable, readExecutors.shortReads(), required, responder, reader);
  }

  /** Runs a read that may scan many keys; see {@link ReadHandler#read}. */
  public void scan(
      boolean linearizable,
      RequiredPermission required,
      Responder responder,
      Function<ReadView, ByteString> reader) {
    readHandler.read(linearizable, readExecutors.scans(), required, responder, reader);
  }

  /** Like {@link #scan}, for a step that decides itself how its call goes on. */
  public void startScan(
      boolean linearizable, RequiredPermission required, ReadCall call, ReadCall.Step step) {
    readHandler.start(linearizable, readExecutors.scans(), required, call, step);
  }

  /** Returns a handler that passes on only the calls of users with the given permission. */
  public <ReqT> RequestHandler<ReqT> requiring(
      RequiredPermission required, RequestHandler<ReqT> handler) {
    return (request, responder) ->
        authorizer.authorizeThen(
            responder, required, authorization -> handler.handle(request, responder));
  }

  /** Returns a handler that passes on only the calls of users with the root role. */
  public <ReqT> RequestHandler<ReqT> asRoot(RequestHandler<ReqT> handler) {
    return requiring(RequiredPermission.ADMIN, handler);
  }
}
