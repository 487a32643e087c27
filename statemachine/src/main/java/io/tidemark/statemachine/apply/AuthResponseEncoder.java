package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.kv.ResponseEncoder;

/** Serializes the responses to auth commands: a header, plus the token for Authenticate. */
final class AuthResponseEncoder {
  private AuthResponseEncoder() {}

  static ByteString encode(AuthChange change, long revision, String token) {
    if (!(change instanceof AuthChange.IssueToken)) {
      return ResponseEncoder.headerOnly(revision);
    }
    return AuthenticateResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setRevision(revision))
        .setToken(token)
        .build()
        .toByteString();
  }
}
