package io.tidemark.raftcore.ratis.replication;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records which process led each of the latest terms, by a random number per process. Raft elects
 * one leader per term, so two different records of a term prove that members have forgotten their
 * votes. Compare Kafka's leader epoch checkpoint.
 *
 * <p>The file is not fsynced, which would delay a failover, so a power failure may lose or damage
 * it. That can only hide a conflict. Thread-safe; a change blocks on a small write.
 */
public final class LeaderHistory {
  public static final String FILE_NAME = "leader-history";

  private static final Logger LOG = LoggerFactory.getLogger(LeaderHistory.class);
  private static final int MAX_TERMS = 256;
  private static final int RECORD_BYTES = 2 * Long.BYTES;

  private final Path file;
  private final long process = new SecureRandom().nextLong();

  /** Never modified after it is published. Replaced under this object's lock. */
  private volatile NavigableMap<Long, Long> leaders;

  /** Reads the file in a {@code member} directory, if there is one. */
  public LeaderHistory(Path directory) throws IOException {
    this.file = directory.resolve(FILE_NAME);
    byte[] stored = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    this.leaders = decode(ByteBuffer.wrap(stored));
  }

  /** Records that this process leads a term, and returns the history to send to the followers. */
  ByteString recordLeadership(long term) {
    store(Map.of(term, process));
    return ByteString.copyFrom(encode(leaders));
  }

  /** Adopts a leader's history, or returns the first term in which the two conflict. */
  OptionalLong merge(ByteString encoded) {
    NavigableMap<Long, Long> received = decode(encoded.asReadOnlyByteBuffer());
    Map<Long, Long> known = leaders;
    for (Map.Entry<Long, Long> term : received.entrySet()) {
      if (!known.getOrDefault(term.getKey(), term.getValue()).equals(term.getValue())) {
        return OptionalLong.of(term.getKey());
      }
    }
    if (!received.isEmpty() && !known.containsKey(received.lastKey())) {
      store(received);
    }
    return OptionalLong.empty();
  }

  private synchronized void store(Map<Long, Long> added) {
    NavigableMap<Long, Long> changed = new TreeMap<>(leaders);
    changed.putAll(added);
    while (changed.size() > MAX_TERMS) {
      changed.pollFirstEntry();
    }
    if (changed.equals(leaders)) {
      return;
    }
    leaders = changed;
    try {
      Path temp = Files.write(file.resolveSibling(FILE_NAME + ".new"), encode(changed));
      Files.move(temp, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("failed to write the leader history");
    }
  }

  private static byte[] encode(Map<Long, Long> leaders) {
    byte[] bytes = new byte[leaders.size() * RECORD_BYTES + Integer.BYTES];
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    leaders.forEach((term, leader) -> buffer.putLong(term).putLong(leader));
    buffer.putInt(checksum(ByteBuffer.wrap(bytes, 0, buffer.position())));
    return bytes;
  }

  /** Returns no terms if the bytes are damaged. */
  private static NavigableMap<Long, Long> decode(ByteBuffer bytes) {
    NavigableMap<Long, Long> leaders = new TreeMap<>();
    ByteBuffer buffer = bytes.slice();
    int length = buffer.remaining() - Integer.BYTES;
    if (length > 0
        && length % RECORD_BYTES == 0
        && length <= MAX_TERMS * RECORD_BYTES
        && buffer.getInt(length) == checksum(buffer.slice(0, length))) {
      while (buffer.position() < length) {
        leaders.put(buffer.getLong(), buffer.getLong());
      }
    }
    return leaders;
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
