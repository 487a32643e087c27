package io.tidemark.raftcore.ratis.rpc;

/** Converts between a member ID and its Ratis peer ID, which is the member ID in hexadecimal. */
public final class PeerIds {
  private PeerIds() {}

  /** Returns the peer ID of a member. */
  public static String of(long memberId) {
    return Long.toHexString(memberId);
  }

  /**
   * Returns the member ID of a peer.
   *
   * @throws NumberFormatException if the peer ID is not an unsigned 64-bit hexadecimal number
   */
  public static long memberId(String peerId) {
    return Long.parseUnsignedLong(peerId, 16);
  }
}
