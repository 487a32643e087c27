package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.server.rpc.CompositeMessage;
import java.io.IOException;
import java.util.function.LongSupplier;

/**
 * Builds this member's {@code ResponseHeader}s. The header is field 1 of every response message, so
 * it can be prepended to a serialized response without parsing it. Thread-safe.
 */
public final class ResponseHeaders {
  private static final int HEADER_TAG =
      (1 << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED; // field 1 of every response

  private final long clusterId;
  private final long memberId;
  private final ByteString encodedIds;
  private final LongSupplier termSupplier;

  /**
   * Creates the header builder of a member.
   *
   * @param termSupplier supplies the member's current Raft term; called for each response
   */
  public ResponseHeaders(long clusterId, long memberId, LongSupplier termSupplier) {
    this.clusterId = clusterId;
    this.memberId = memberId;
    this.encodedIds =
        ResponseHeader.newBuilder()
            .setClusterId(clusterId)
            .setMemberId(memberId)
            .build()
            .toByteString();
    this.termSupplier = termSupplier;
  }

  public long memberId() {
    return memberId;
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
    int size =
        revision == 0
            ? 0
            : CodedOutputStream.computeInt64Size(ResponseHeader.REVISION_FIELD_NUMBER, revision);
    byte[] content = new byte[size];
    try {
      if (revision != 0) {
        CodedOutputStream out = CodedOutputStream.newInstance(content);
        out.writeInt64(ResponseHeader.REVISION_FIELD_NUMBER, revision);
        out.flush();
      }
    } catch (IOException e) {
      throw new IllegalStateException(
          "failed to encode the header revision into an exactly sized buffer", e);
    }
    return encodeField(UnsafeByteOperations.unsafeWrap(content));
  }

  /**
   * Adds the cluster ID, member ID and term to a serialized response. If the response has a header,
   * it must be the first field and contain only the revision. The remaining bytes are not parsed or
   * copied.
   */
  public CompositeMessage withHeader(ByteString response) {
    if (response.isEmpty() || response.byteAt(0) != HEADER_TAG) {
      return CompositeMessage.of(encodeField(ByteString.EMPTY), response);
    }
    try {
      CodedInputStream in = response.newCodedInput();
      in.readTag();
      int length = in.readRawVarint32();
      int start = in.getTotalBytesRead();
      ByteString header = encodeField(response.substring(start, start + length));
      ByteString body = response.substring(start + length);
      return body.isEmpty() ? CompositeMessage.of(header) : CompositeMessage.of(header, body);
    } catch (IOException e) {
      throw new IllegalStateException(
          "failed to parse the header of a locally generated response", e);
    }
  }

  /**
   * Encodes the header in field number order: the IDs, {@code content} (the revision), the term.
   */
  private ByteString encodeField(ByteString content) {
    long raftTerm = termSupplier.getAsLong();
    int termSize =
        CodedOutputStream.computeUInt64Size(ResponseHeader.RAFT_TERM_FIELD_NUMBER, raftTerm);
    int size = encodedIds.size() + content.size() + termSize;
    byte[] field = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(size) + size];
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(field);
      out.writeUInt32NoTag(HEADER_TAG);
      out.writeUInt32NoTag(size);
      out.writeRawBytes(encodedIds);
      out.writeRawBytes(content);
      out.writeUInt64(ResponseHeader.RAFT_TERM_FIELD_NUMBER, raftTerm);
      out.flush();
    } catch (IOException e) {
      throw new IllegalStateException(
          "failed to encode the response header into an exactly sized buffer", e);
    }
    return UnsafeByteOperations.unsafeWrap(field);
  }
}
