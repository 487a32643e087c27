package io.tidemark.it.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Removes the parts of a response that legitimately differ between clusters: the cluster ID, the
 * member ID, the Raft term and a lease's remaining TTL (which {@link ClusterPair} compares with a
 * tolerance). Also sorts a lease's keys, whose order etcd does not specify. All other bytes are
 * preserved.
 */
final class ResponseNormalizer {
  private static final int LENGTH_DELIMITED = 2;
  private static final int HEADER = PutResponse.HEADER_FIELD_NUMBER;

  private ResponseNormalizer() {}

  static RawResponse normalize(DifferentialRpc rpc, RawResponse response) {
    return response.withMessages(
        response.messages().stream().map(message -> normalizeMessage(rpc, message)).toList());
  }

  private static ByteString normalizeMessage(DifferentialRpc rpc, ByteString message) {
    boolean isTimeToLive = rpc == DifferentialRpc.LEASE_TIME_TO_LIVE;
    List<ByteString> parts = new ArrayList<>();
    List<ByteString> keys = new ArrayList<>();
    for (RawProtoFields.Field field : RawProtoFields.of(message).fields()) {
      if (field.number() == HEADER) {
        parts.add(withoutIds(field.content()));
      } else if (isTimeToLive && field.number() == LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER) {
        keys.add(field.raw());
      } else if (!isTimeToLive || field.number() != LeaseTimeToLiveResponse.TTL_FIELD_NUMBER) {
        parts.add(field.raw());
      }
    }
    keys.sort(ByteString.unsignedLexicographicalComparator());
    parts.addAll(keys);
    return ByteString.copyFrom(parts);
  }

  /** Re-encodes the header field without the cluster ID, the member ID and the Raft term. */
  private static ByteString withoutIds(ByteString header) {
    List<ByteString> kept = new ArrayList<>();
    for (RawProtoFields.Field field : RawProtoFields.of(header).fields()) {
      boolean isIdOrTerm =
          field.number() == ResponseHeader.CLUSTER_ID_FIELD_NUMBER
              || field.number() == ResponseHeader.MEMBER_ID_FIELD_NUMBER
              || field.number() == ResponseHeader.RAFT_TERM_FIELD_NUMBER;
      if (!isIdOrTerm) {
        kept.add(field.raw());
      }
    }
    ByteString remaining = ByteString.copyFrom(kept);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      out.writeTag(HEADER, LENGTH_DELIMITED);
      out.writeBytesNoTag(remaining);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ByteString.copyFrom(bytes.toByteArray());
  }
}
