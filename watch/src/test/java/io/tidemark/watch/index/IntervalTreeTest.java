package io.tidemark.watch.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Compares the interval tree with a linear scan of its ranges. */
final class IntervalTreeTest {
  @Provide
  Arbitrary<ByteString> keys() {
    return Arbitraries.bytes()
        .array(byte[].class)
        .ofMinSize(0)
        .ofMaxSize(2)
        .map(ByteString::copyFrom);
  }

  @Provide
  Arbitrary<List<KeyRange>> ranges() {
    Arbitrary<ByteString> open = Arbitraries.just(ByteString.copyFrom(new byte[1]));
    Arbitrary<ByteString> ends = Arbitraries.oneOf(keys().filter(end -> !end.isEmpty()), open);
    return Combinators.combine(keys(), ends)
        .as(KeyRange::new)
        .filter(range -> !range.isEmpty())
        .list()
        .ofMaxSize(60);
  }

  @Property(tries = 300, seed = "1")
  void findsExactlyTheIntervalsThatContainAKey(
      @ForAll("ranges") List<KeyRange> ranges,
      @ForAll("keys") ByteString key,
      @ForAll("keys") ByteString other) {
    IntervalTree<String> tree = new IntervalTree<>();
    Map<KeyRange, IntervalNode<String>> nodes = new HashMap<>();
    for (KeyRange range : ranges) {
      nodes.put(range, tree.getOrAdd(range));
    }
    check(tree, nodes, key);
    check(tree, nodes, other);
    for (int i = 0; i < ranges.size(); i += 2) {
      IntervalNode<String> removed = nodes.remove(ranges.get(i));
      if (removed != null) {
        tree.remove(removed);
      }
    }
    check(tree, nodes, key);
    check(tree, nodes, other);
    for (IntervalNode<String> node : List.copyOf(nodes.values())) {
      tree.remove(node);
    }
    assertTrue(tree.isEmpty());
  }

  /** Inserts ranges in an order that would degenerate a treap whose priorities use a known seed. */
  @Example
  void adversarialInsertionOrderDoesNotDegenerateTree() {
    SplittableRandom random = new SplittableRandom(42);
    List<Integer> priorities = Stream.generate(random::nextInt).limit(30_000).toList();
    IntervalTree<String> tree = new IntervalTree<>();
    for (int priority : priorities) {
      tree.getOrAdd(KeyRange.from(key(priority)));
    }
    List<IntervalNode<String>> found = new ArrayList<>();
    tree.stab(key(Integer.MAX_VALUE), found);
    assertEquals(new HashSet<>(priorities).size(), found.size());
  }

  /** Returns a key that sorts in the order of its number. */
  private static ByteString key(int number) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(Integer.BYTES).putInt(number ^ Integer.MIN_VALUE).flip());
  }

  private static void check(
      IntervalTree<String> tree, Map<KeyRange, IntervalNode<String>> nodes, ByteString key) {
    List<IntervalNode<String>> found = new ArrayList<>();
    tree.stab(key, found);
    List<IntervalNode<String>> expected =
        nodes.values().stream().filter(node -> node.range.contains(key)).toList();
    assertEquals(new HashSet<>(expected), new HashSet<>(found));
    assertEquals(expected.size(), found.size());
    for (KeyRange range :
        List.of(KeyRange.ALL, KeyRange.single(key), KeyRange.prefix(key), KeyRange.from(key))) {
      List<IntervalNode<String>> visited = new ArrayList<>();
      tree.forEach(range, visited::add);
      assertEquals(
          new HashSet<>(
              nodes.values().stream().filter(node -> node.range.intersects(range)).toList()),
          new HashSet<>(visited));
    }
  }
}
