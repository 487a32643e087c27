package io.tidemark.it.security.rpc;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Random;

/**
 * Mutates serialized messages for fuzzing. The output is deterministic for a given random seed and
 * input.
 */
final class MessageMutator {
  private static final int MAX_DEPTH_BITS = 13;
  private static final byte[] SYNTAX_BYTES =
      "\0\u0001\n\u000f\u0012\"\u007f\u0080\u00ff{}[]\",:\\-09e.ntf "
          .getBytes(StandardCharsets.ISO_8859_1);

  private final Random random;

  MessageMutator(Random random) {
    this.random = random;
  }

  /** Returns the message with zero to four random mutations. */
  byte[] mutate(byte[] message) {
    byte[] mutated = message;
    for (int mutations = random.nextInt(5); mutations > 0; mutations--) {
      mutated = mutateOnce(mutated);
    }
    return mutated;
  }

  byte[] randomBytes() {
    byte[] randomBytes = new byte[random.nextInt(200)];
    random.nextBytes(randomBytes);
    return randomBytes;
  }

  private byte[] mutateOnce(byte[] message) {
    int from = random.nextInt(message.length + 1);
    int to = from + random.nextInt(Math.min(message.length - from, 24) + 1);
    return switch (random.nextInt(6)) {
      case 0 -> flipBit(message);
      case 1 -> splice(message, from, to, new byte[0]);
      case 2 -> splice(message, from, from, randomFragment());
      case 3 -> splice(message, to, to, copy(message, from, to));
      case 4 -> splice(message, from, to, randomFragment());
      default -> copy(message, 0, from);
    };
  }

  private byte[] flipBit(byte[] message) {
    if (message.length == 0) {
      return message;
    }
    byte[] flipped = message.clone();
    flipped[random.nextInt(flipped.length)] ^= (byte) (1 << random.nextInt(8));
    return flipped;
  }

  /**
   * Returns one to six random bytes, about half of which are significant in protobuf or JSON
   * syntax.
   */
  private byte[] randomFragment() {
    byte[] fragment = new byte[1 + random.nextInt(6)];
    random.nextBytes(fragment);
    for (int i = 0; i < fragment.length; i++) {
      if (random.nextBoolean()) {
        fragment[i] = SYNTAX_BYTES[random.nextInt(SYNTAX_BYTES.length)];
      }
    }
    return fragment;
  }

  private static byte[] splice(byte[] message, int from, int to, byte[] replacement) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(message, 0, from);
    out.writeBytes(replacement);
    out.write(message, to, message.length - to);
    return out.toByteArray();
  }

  private static byte[] copy(byte[] message, int from, int to) {
    return ByteString.copyFrom(message, from, to - from).toByteArray();
  }

  private int randomDepth() {
    return random.nextInt(1 << random.nextInt(MAX_DEPTH_BITS + 1)) + 1;
  }

  /** Returns a serialized transaction that is nested to a random depth of at most 400. */
  byte[] nestedTxn() {
    ByteString txn = ByteString.EMPTY;
    for (int depth = Math.min(randomDepth(), 400); depth > 0; depth--) {
      txn = field(0x12, field(0x22, txn)); // success, request_txn
    }
    return txn.toByteArray();
  }

  private static ByteString field(int tag, ByteString content) {
    ByteString.Output out = ByteString.newOutput();
    out.write(tag);
    int length = content.size();
    while (length >= 0x80) {
      out.write(length | 0x80);
      length >>>= 7;
    }
    out.write(length);
    return out.toByteString().concat(content);
  }

  /**
   * Returns deeply nested JSON with known or unknown field names. One result in four is left
   * unterminated.
   */
  byte[] nestedJson() {
    int depth = randomDepth();
    String[] delimiters =
        switch (random.nextInt(4)) {
          case 0 -> new String[] {"{\"success\":[{\"request_txn\":", "}]}"};
          case 1 -> new String[] {"[", "]"};
          case 2 -> new String[] {"{\"key\":", "}"};
          default -> new String[] {"{\"a\":", "}"};
        };
    String open = delimiters[0].repeat(depth) + "{}";
    String text = random.nextInt(4) == 0 ? open : open + delimiters[1].repeat(depth);
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
