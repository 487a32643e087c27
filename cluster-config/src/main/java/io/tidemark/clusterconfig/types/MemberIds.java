package io.tidemark.clusterconfig.types;

import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;

/**
 * Computes member and cluster IDs as etcd does. IDs are unsigned 64-bit numbers derived with SHA-1,
 * so all initial members compute the same IDs without communicating. Stateless. See also etcd's
 * {@code computeMemberID} and {@code genID}.
 */
public final class MemberIds {
  private MemberIds() {}

  /**
   * Computes a member ID.
   *
   * @param peerUrls the member's advertised peer URLs, in any order
   * @param token the cluster token
   * @param unixSeconds the time of {@code member add}; empty for an initial member
   */
  public static long memberId(List<URI> peerUrls, String token, OptionalLong unixSeconds) {
    StringBuilder text = new StringBuilder();
    peerUrls.stream().map(URI::toString).sorted().forEach(text::append);
    text.append(token);
    unixSeconds.ifPresent(text::append);
    return firstEightBytesOfSha1(text.toString().getBytes(StandardCharsets.UTF_8));
  }

  /** Computes the cluster ID from the IDs of the initial members. */
  public static long clusterId(Collection<Long> memberIds) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * memberIds.size());
    memberIds.stream().sorted(Long::compareUnsigned).forEach(bytes::putLong);
    return firstEightBytesOfSha1(bytes.array());
  }

  /** Formats an ID for logs and command-line tools: lower-case hex without leading zeros. */
  public static String hex(long id) {
    return Long.toHexString(id);
  }

  private static long firstEightBytesOfSha1(byte[] input) {
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(input)).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-1 is not available in this JVM", e);
    }
  }
}
