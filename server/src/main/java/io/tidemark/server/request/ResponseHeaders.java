package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.common.memory.MessageEncoder;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * Builds this member's {@code ResponseHeader}s. The header is field 1 of every response message, so
 * it can be prepended to a serialized response without parsing it. Thread-safe.
 */
public final class ResponseHeaders {
  private static final int HEADER_FIELD = 1;
  private static final int HEADER_TAG = HEADER_FIELD << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private final long clusterId;
  private final long memberId;
  private final LongSupplier termSupplier;

  /**
   * Creates the header builder of a member.
   *
   * @param termSupplier supplies the member's current Raft term; called for each response
   */
  public ResponseHeaders(long clusterId, long memberId, LongSupplier termSupplier) {
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.termSupplier = termSupplier;
  }

  /** Returns this member's current Raft term. */
  public long term() {
    return termSupplier.getAsLong();
  }

  /** Returns a header with the given revision. */
  public ResponseHeader build(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId)
        .setMemberId(memberId)
        .setRevision(revision)
        .setRaftTerm(termSupplier.getAsLong())
        .build();
  }

  /** Returns a header with the given revision, serialized as field 1 of a response. */
  public ByteString encodeField(long revision) {
    return MessageEncoder.field(HEADER_FIELD, build(revision).toByteString());
  }

  /**
   * Adds the cluster ID, member ID and term to a serialized response. If the response has a header,
   * it must be the first field and contain only the revision. The remaining bytes are not parsed or
   * copied.
   */
  public ByteString withHeader(ByteString response) {
    if (response.isEmpty() || response.byteAt(0) != HEADER_TAG) {
      return encodeField(0).concat(response);
    }
    try {
      CodedInputStream in = response.newCodedInput();
      in.readTag();
      long revision = ResponseHeader.parseFrom(in.readBytes()).getRevision();
      return encodeField(revision).concat(response.substring(in.getTotalBytesRead()));
    } catch (IOException e) {
      throw new IllegalStateException(
          "failed to parse the header of a locally generated response", e);
    }
  }
}
