package io.tidemark.tools.chaos.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** Generates the requests of one client of a {@link KvWorkload}. Not thread-safe. */
final class KvRequestGenerator {
  /**
   * The number of keys that a multi-key transaction puts, and the size of the range that it
   * deletes.
   */
  private static final int TXN_KEYS = 2;

  /**
   * A read at a past revision goes back by up to this many revisions, or by up to {@link
   * #OLD_REVISIONS} so that it may hit a compacted one.
   */
  private static final int RECENT_REVISIONS = 20;

  private static final int OLD_REVISIONS = 1_000;

  private final List<String> keys;
  private final String client;
  private final Random random;
  private final CompareRevisionChooser compareRevisionChooser;
  private int valueCounter;

  /**
   * Creates a generator.
   *
   * @param keys the number of keys, named {@code key0}, {@code key1} and so on; at least 4
   * @param client the prefix that makes this client's values unique
   */
  KvRequestGenerator(
      int keys, String client, Random random, CompareRevisionChooser compareRevisionChooser) {
    this.keys = IntStream.range(0, keys).mapToObj(key -> "key" + key).sorted().toList();
    this.client = client;
    this.random = random;
    this.compareRevisionChooser = compareRevisionChooser;
  }

  /**
   * Returns a random request of any kind.
   *
   * @param revision the latest revision that this client has observed, or 0 if none
   */
  KvRequest next(long revision) {
    return switch (random.nextInt(16)) {
      case 0, 1, 2, 3 -> put();
      case 4 -> new KvRequest.Delete(randomKey());
      case 5, 6 -> compareAndSwap();
      case 7, 8 -> multiKeyTxn();
      case 9, 10 -> get(false);
      case 11 -> get(true);
      case 12, 13 -> new KvRequest.Read(randomRange(), randomLimit(), 0, random.nextInt(4) == 0);
      default -> readAt(revision);
    };
  }

  KvRequest put() {
    return new KvRequest.Put(randomKey(), uniqueValue());
  }

  KvRequest get(boolean serializable) {
    return new KvRequest.Read(randomKey(), serializable);
  }

  private KvRequest compareAndSwap() {
    String key = randomKey();
    return new KvRequest.Txn(
        compareRevisionChooser.choose(List.of(key)), Map.of(key, uniqueValue()), List.of());
  }

  /**
   * Returns a transaction that compares up to two keys, puts two, and deletes a range half of the
   * time.
   */
  private KvRequest multiKeyTxn() {
    List<String> others = new ArrayList<>(keys);
    List<StringKeyRange> deletes = new ArrayList<>();
    if (random.nextBoolean()) {
      int first = random.nextInt(keys.size() - TXN_KEYS);
      deletes.add(new StringKeyRange(keys.get(first), keys.get(first + TXN_KEYS)));
      others.subList(first, first + TXN_KEYS).clear();
    }
    Map<String, String> puts = new HashMap<>();
    sample(others, TXN_KEYS).forEach(key -> puts.put(key, uniqueValue()));
    List<String> compared = sample(keys, random.nextInt(TXN_KEYS + 1));
    return new KvRequest.Txn(compareRevisionChooser.choose(compared), puts, deletes);
  }

  private KvRequest readAt(long latestRevision) {
    int back = random.nextInt(random.nextBoolean() ? RECENT_REVISIONS : OLD_REVISIONS);
    StringKeyRange range = random.nextBoolean() ? StringKeyRange.of(randomKey()) : randomRange();
    return new KvRequest.Read(range, randomLimit(), Math.max(1, latestRevision - back), false);
  }

  /** Returns the range between two random keys, both inclusive. */
  private StringKeyRange randomRange() {
    List<String> bounds = sample(keys, 2);
    return new StringKeyRange(Collections.min(bounds), Collections.max(bounds) + '\0');
  }

  private int randomLimit() {
    return random.nextBoolean() ? 0 : 1 + random.nextInt(3);
  }

  private List<String> sample(List<String> from, int count) {
    List<String> shuffled = new ArrayList<>(from);
    Collections.shuffle(shuffled, random);
    return shuffled.subList(0, count);
  }

  private String randomKey() {
    return keys.get(random.nextInt(keys.size()));
  }

  private String uniqueValue() {
    return client + "-" + valueCounter++;
  }
}
