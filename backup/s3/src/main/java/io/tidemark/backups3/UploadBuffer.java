package io.tidemark.backups3;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * The bytes of an upload that have not been sent yet. It grows in blocks, because a growing array
 * would need its size twice. Used by one thread.
 */
final class UploadBuffer {
  private static final int BLOCK_SIZE = 32 << 10;

  private final List<byte[]> blocks = new ArrayList<>();
  private int size;

  /** A range of the buffer, which is valid until {@link #clear}, with its {@code Content-MD5}. */
  record Slice(RequestBody body, String md5, int length) {}

  int size() {
    return size;
  }

  void append(byte[] bytes, int offset, int length) {
    for (int done = 0; done < length; ) {
      if (size == blocks.size() * BLOCK_SIZE) {
        blocks.add(new byte[BLOCK_SIZE]);
      }
      int count = Math.min(length - done, BLOCK_SIZE - size % BLOCK_SIZE);
      System.arraycopy(
          bytes, offset + done, blocks.get(size / BLOCK_SIZE), size % BLOCK_SIZE, count);
      size += count;
      done += count;
    }
  }

  void clear() {
    size = 0;
  }

  /** Returns a range that starts at a whole MiB, without copying it. */
  Slice slice(int offset, int length) {
    List<byte[]> range =
        List.copyOf(
            blocks.subList(offset / BLOCK_SIZE, (offset + length + BLOCK_SIZE - 1) / BLOCK_SIZE));
    MessageDigest md5 = newMd5();
    for (int i = 0; i < range.size(); i++) {
      md5.update(range.get(i), 0, blockLength(i, length));
    }
    return new Slice(
        RequestBody.fromContentProvider(
            () -> open(range, length), length, "application/octet-stream"),
        Base64.getEncoder().encodeToString(md5.digest()),
        length);
  }

  private static InputStream open(List<byte[]> range, int length) {
    List<InputStream> streams = new ArrayList<>();
    for (int i = 0; i < range.size(); i++) {
      streams.add(new ByteArrayInputStream(range.get(i), 0, blockLength(i, length)));
    }
    return new SequenceInputStream(Collections.enumeration(streams));
  }

  private static int blockLength(int index, int rangeLength) {
    return Math.min(BLOCK_SIZE, rangeLength - index * BLOCK_SIZE);
  }

  private static MessageDigest newMd5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("S3 needs MD5; enable it in the JDK's security providers", e);
    }
  }
}
