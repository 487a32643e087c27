package io.tidemark.tools.bench.runner;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.PutRequest;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * The keys and values of a workload: {@code size} keys of equal length under one prefix. Values are
 * slices of a pool of random bytes, so that no server benefits from compression, unless {@link
 * #halfCompressible} is used. Immutable.
 */
public final class BenchKeySpace {
  private static final int KEY_DIGITS = 9;
  private static final int POOL_BYTES = 1 << 20;

  /** The length of the alternating runs of random bytes and zeros in a half-compressible value. */
  private static final int RUN_BYTES = 128;

  private final String prefix;
  private final byte[] prefixBytes;
  private final int size;
  private final int valueBytes;
  private final int valueSpreadBytes;
  private final long seed;
  private final byte[] valuePool;

  /** Creates a key space with a uniform key distribution. */
  public BenchKeySpace(String prefix, int size, int valueBytes, long seed) {
    this(prefix, size, valueBytes, 0, seed);
  }

  private BenchKeySpace(String prefix, int size, int valueBytes, int valueSpreadBytes, long seed) {
    if (prefix.isEmpty() || size < 1 || size > 999_999_999 || valueBytes < 0) {
      throw new IllegalArgumentException(
          "a key space requires a non-empty prefix, 1 to 999,999,999 keys and a non-negative"
              + " value size");
    }
    this.prefix = prefix;
    this.prefixBytes = prefix.getBytes(StandardCharsets.UTF_8);
    this.size = size;
    this.valueBytes = valueBytes;
    this.valueSpreadBytes = valueSpreadBytes;
    this.seed = seed;

    this.valuePool = new byte[POOL_BYTES + valueBytes + valueSpreadBytes];
    new SplittableRandom(seed).nextBytes(valuePool);
  }

  /**
   * Returns a copy whose values compress to about half their size, as serialized objects do.
   *
   * @param spreadBytes the maximum by which a value is shorter or longer than {@link #valueBytes}
   */
  public BenchKeySpace halfCompressible(int spreadBytes) {
    BenchKeySpace copy = new BenchKeySpace(prefix, size, valueBytes, spreadBytes, seed);
    for (int end = 2 * RUN_BYTES; end <= copy.valuePool.length; end += 2 * RUN_BYTES) {
      Arrays.fill(copy.valuePool, end - RUN_BYTES, end, (byte) 0);
    }
    return copy;
  }

  public String prefix() {
    return prefix;
  }

  public int size() {
    return size;
  }

  public int valueBytes() {
    return valueBytes;
  }

  /**
   * Returns a random number generator for one client. The sequence is deterministic for a given
   * seed.
   */
  public SplittableRandom random(int client) {
    return new SplittableRandom(seed * 1_000_003L + client);
  }

  public ByteString key(int index) {
    byte[] key = new byte[prefixBytes.length + KEY_DIGITS];
    System.arraycopy(prefixBytes, 0, key, 0, prefixBytes.length);
    int remaining = index;
    for (int position = key.length - 1; position >= prefixBytes.length; position--) {
      key[position] = (byte) ('0' + remaining % 10);
      remaining /= 10;
    }
    return UnsafeByteOperations.unsafeWrap(key);
  }

  public ByteString randomKey(SplittableRandom random) {
    return key(randomIndex(random));
  }

  public int randomIndex(SplittableRandom random) {
    return random.nextInt(size);
  }

  public ByteString randomValue(SplittableRandom random) {
    return UnsafeByteOperations.unsafeWrap(
        valuePool, random.nextInt(POOL_BYTES), randomLength(random));
  }

  private int randomLength(SplittableRandom random) {
    return valueBytes + random.nextInt(-valueSpreadBytes, valueSpreadBytes + 1);
  }

  /** Returns a value whose first eight bytes are {@code timestamp}, big-endian. */
  public ByteString timestampedValue(SplittableRandom random, long timestamp) {
    byte[] value = new byte[Math.max(Long.BYTES, randomLength(random))];
    System.arraycopy(valuePool, random.nextInt(POOL_BYTES - Long.BYTES), value, 0, value.length);
    for (int i = 0; i < Long.BYTES; i++) {
      value[i] = (byte) (timestamp >>> (56 - 8 * i));
    }
    return UnsafeByteOperations.unsafeWrap(value);
  }

  /** Returns a put of a {@link #timestampedValue} to a random key. */
  public PutRequest timestampedPut(SplittableRandom random, long timestamp) {
    return PutRequest.newBuilder()
        .setKey(randomKey(random))
        .setValue(timestampedValue(random, timestamp))
        .build();
  }

  public ByteString prefixKey() {
    return UnsafeByteOperations.unsafeWrap(prefixBytes);
  }

  /**
   * Returns the range end that covers all keys with the prefix, or a zero byte (unbounded) if the
   * prefix consists only of 0xff bytes.
   */
  public ByteString prefixEnd() {
    for (int length = prefixBytes.length; length > 0; length--) {
      if (prefixBytes[length - 1] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefixBytes, length);
        end[length - 1]++;
        return UnsafeByteOperations.unsafeWrap(end);
      }
    }
    return ByteString.copyFrom(new byte[1]);
  }
}
