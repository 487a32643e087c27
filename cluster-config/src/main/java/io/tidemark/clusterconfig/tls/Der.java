package io.tidemark.clusterconfig.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One ASN.1 value in DER (ITU-T X.690), for the structures that the JDK has no public parser for.
 * Malformed input causes an {@link IllegalArgumentException}. Immutable.
 */
final class Der {
  static final int INTEGER = 0x02;
  static final int OCTET_STRING = 0x04;
  static final int SEQUENCE = 0x30;

  /** The tag of a constructed field {@code [0]}. */
  static final int FIELD_0 = 0xA0;

  private final int tag;
  private final byte[] content;

  private Der(int tag, byte[] content) {
    this.tag = tag;
    this.content = content;
  }

  int tag() {
    return tag;
  }

  byte[] content() {
    return content.clone();
  }

  /** Parses the content as a sequence of values. */
  List<Der> children() {
    return parse(content);
  }

  /** Returns the first child value. */
  Der first() {
    List<Der> children = children();
    require(!children.isEmpty());
    return children.get(0);
  }

  /**
   * Returns the elements of a SEQUENCE-valued extension, or an empty list if the certificate lacks
   * it.
   */
  static List<Der> extension(X509Certificate certificate, String oid) {
    byte[] wrapped = certificate.getExtensionValue(oid);
    return wrapped == null ? List.of() : parseOne(wrapped).first().children();
  }

  /** Parses the first value in {@code bytes}. */
  static Der parseOne(byte[] bytes) {
    return new Der(SEQUENCE, bytes).first();
  }

  private static List<Der> parse(byte[] bytes) {
    List<Der> values = new ArrayList<>();
    for (int at = 0; at < bytes.length; ) {
      require(at + 2 <= bytes.length);
      int tag = bytes[at++] & 0xff;
      int length = bytes[at++] & 0xff;
      if (length >= 0x80) {
        int lengthBytes = length & 0x7f;
        require(lengthBytes <= 3 && at + lengthBytes <= bytes.length);
        length = new BigInteger(1, bytes, at, lengthBytes).intValue();
        at += lengthBytes;
      }
      require(at + length <= bytes.length);
      values.add(new Der(tag, Arrays.copyOfRange(bytes, at, at + length)));
      at += length;
    }
    return values;
  }

  /** Encodes a value whose content is the concatenation of {@code parts}. */
  static byte[] encode(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length < 0x80) {
      out.write(length);
    } else {
      // DER requires the shortest encoding of the length.
      int lengthBytes = (39 - Integer.numberOfLeadingZeros(length)) / 8;
      out.write(0x80 | lengthBytes);
      for (int shift = (lengthBytes - 1) * 8; shift >= 0; shift -= 8) {
        out.write(length >> shift);
      }
    }
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("malformed ASN.1 value");
    }
  }
}
