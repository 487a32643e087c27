package io.tidemark.it.history;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** Generates the requests of one client of a {@link KvWorkload}. Not thread-safe. */
final class KvRequestGenerator {
  /** A transaction deletes a range of this many keys, and puts up to as many others. */
  private static final int TXN_KEYS = 2;

  /** How far back reads go: to recent revisions, and to ones that may have been compacted. */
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
   * @param keys how many keys named {@code key0…} there are; at least 4
   * @param client prefix of all values
   */
  KvRequestGenerator(
      int keys, String client, Random random, CompareRevisionChooser compareRevisionChooser) {
    this.keys = IntStream.range(0, keys).mapToObj(key -> "key" + key).sorted().toList();
    this.client = client;
    this.random = random;
    this.compareRevisionChooser = compareRevisionChooser;
  }

  /**
   * A request of any kind.
   *
   * @param revision the newest revision that this client has seen; 0 for none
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

  /** Compares up to two keys and puts two; half of them also delete a range. */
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

  /** From one key to another, both included. */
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
