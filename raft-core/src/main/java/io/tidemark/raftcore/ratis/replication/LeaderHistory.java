package io.tidemark.raftcore.ratis.replication;

import com.google.protobuf.ByteString;
import io.tidemark.common.log.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records which process led each of the latest terms, by a random number per process. Raft elects
 * one leader per term, so two different records of a term prove that members have forgotten their
 * votes. It also records where each term begins among the committed entries, so that two histories
 * can be compared after the log has been purged. Compare Kafka's leader epoch checkpoint.
 *
 * <p>The file is not fsynced, which would delay a failover, so a power failure may lose or damage
 * it. That can only hide a conflict. Thread-safe; a change blocks on a small write.
 */
public final class LeaderHistory {
  public static final String FILE_NAME = "leader-history";

  private static final Logger LOG = LoggerFactory.getLogger(LeaderHistory.class);
  private static final int MAX_TERMS = 256;
  private static final int RECORD_BYTES = 3 * Long.BYTES;

  private final Path file;
  private final long process = new SecureRandom().nextLong();

  /** Never modified after it is published. Replaced under this object's lock. */
  private volatile NavigableMap<Long, Term> terms;

  /**
   * What is known about a term.
   *
   * @param process identifies its leader; 0 if unknown
   * @param firstIndex the index of its first entry; -1 unless that is known to be committed
   */
  private record Term(long process, long firstIndex) {
    Term orElse(Term other) {
      return new Term(
          process == 0 ? other.process : process, firstIndex < 0 ? other.firstIndex : firstIndex);
    }
  }

  /** Reads the file in a {@code member} directory, if there is one. */
  public LeaderHistory(Path directory) throws IOException {
    this.file = directory.resolve(FILE_NAME);
    byte[] stored = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    this.terms = decode(ByteBuffer.wrap(stored));
  }

  /** Records that this process leads a term. */
  void recordLeadership(long term) {
    store(Map.of(term, new Term(process, -1)));
  }

  /** Records that the first entry of a term is committed. */
  public void recordFirstEntry(long term, long index) {
    store(Map.of(term, new Term(0, index)));
  }

  /** Returns the history to send to a follower. Does not block. */
  ByteString encoded() {
    return ByteString.copyFrom(encode(terms));
  }

  /**
   * Adopts a leader's history, or describes how it conflicts with this member's.
   *
   * @param applied the last entry that this member has applied
   */
  Optional<String> merge(ByteString encoded, LogPosition applied) {
    NavigableMap<Long, Term> received = decode(encoded.asReadOnlyByteBuffer());
    NavigableMap<Long, Term> known = terms;
    for (Map.Entry<Long, Term> entry : received.entrySet()) {
      long term = entry.getKey();
      Term theirs = entry.getValue();
      Term own = known.getOrDefault(term, theirs);
      if (own.orElse(theirs).process() != theirs.orElse(own).process()) {
        return Optional.of("term " + term + " had two leaders");
      }
      if (term > applied.term()
          && theirs.firstIndex() >= 0
          && theirs.firstIndex() <= applied.index()) {
        return Optional.of(DivergenceDetector.replaced(theirs.firstIndex(), term, applied));
      }
    }
    if (!combine(known, received).equals(known)) {
      store(received);
    }
    return Optional.empty();
  }

  private static NavigableMap<Long, Term> combine(Map<Long, Term> known, Map<Long, Term> added) {
    NavigableMap<Long, Term> all = new TreeMap<>(known);
    added.forEach((term, facts) -> all.merge(term, facts, (old, recent) -> recent.orElse(old)));
    while (all.size() > MAX_TERMS) {
      all.pollFirstEntry();
    }
    return all;
  }

  private synchronized void store(Map<Long, Term> added) {
    NavigableMap<Long, Term> changed = combine(terms, added);
    if (changed.equals(terms)) {
      return;
    }
    terms = changed;
    try {
      Path temp = Files.write(file.resolveSibling(FILE_NAME + ".new"), encode(changed));
      Files.move(temp, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("failed to write the leader history");
    }
  }

  private static byte[] encode(Map<Long, Term> terms) {
    byte[] bytes = new byte[terms.size() * RECORD_BYTES + Integer.BYTES];
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    terms.forEach(
        (term, facts) -> buffer.putLong(term).putLong(facts.process()).putLong(facts.firstIndex()));
    buffer.putInt(checksum(ByteBuffer.wrap(bytes, 0, buffer.position())));
    return bytes;
  }

  /** Returns no terms if the bytes are damaged. */
  private static NavigableMap<Long, Term> decode(ByteBuffer bytes) {
    NavigableMap<Long, Term> terms = new TreeMap<>();
    ByteBuffer buffer = bytes.slice();
    int length = buffer.remaining() - Integer.BYTES;
    if (length > 0
        && length % RECORD_BYTES == 0
        && length <= MAX_TERMS * RECORD_BYTES
        && buffer.getInt(length) == checksum(buffer.slice(0, length))) {
      while (buffer.position() < length) {
        terms.put(buffer.getLong(), new Term(buffer.getLong(), buffer.getLong()));
      }
    }
    return terms;
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }
}
