package io.tidemark.raftcore;

import java.util.regex.Pattern;

/** Converts between a member ID and its peer ID, which is the member ID in hexadecimal. */
public final class PeerIds {
  private static final Pattern WELL_FORMED = Pattern.compile("[0-9a-f]{1,16}");

  private PeerIds() {}

  /** Returns whether a text is the peer ID of a possible member. */
  public static boolean isWellFormed(String peerId) {
    return WELL_FORMED.matcher(peerId).matches();
  }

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
