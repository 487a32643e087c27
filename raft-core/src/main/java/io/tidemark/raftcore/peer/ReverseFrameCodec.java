package io.tidemark.raftcore.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes the messages of a reverse stream: an eight-byte call ID followed by the request or
 * response of the stream's method. Call ID 0 is a ping from the member that opened the stream, with
 * the payload {@code <sender id> <recipient id>}.
 */
final class ReverseFrameCodec {
  static final long PING = 0;

  private ReverseFrameCodec() {}

  static byte[] encode(long callId, byte[] payload) {
    return ByteBuffer.allocate(Long.BYTES + payload.length).putLong(callId).put(payload).array();
  }

  static byte[] ping(String sender, String recipient) {
    return encode(PING, (sender + " " + recipient).getBytes(UTF_8));
  }

  static long callId(byte[] frame) {
    return ByteBuffer.wrap(frame).getLong();
  }

  static byte[] payload(byte[] frame) {
    return Arrays.copyOfRange(frame, Long.BYTES, frame.length);
  }

  /**
   * Returns the sender of a ping, or an empty string if the ping is not addressed to {@code self}.
   */
  static String sender(byte[] ping, String self) {
    String[] ids = new String(payload(ping), UTF_8).split(" ", -1);
    return ids.length == 2 && ids[1].equals(self) ? ids[0] : "";
  }
}
