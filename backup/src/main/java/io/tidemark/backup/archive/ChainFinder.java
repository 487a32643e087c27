package io.tidemark.backup.archive;

import io.tidemark.backup.archive.ArchiveObject.Kind;
import io.tidemark.backup.archive.ArchiveObject.State;
import io.tidemark.backup.archive.Catalog.Chain;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Joins the objects of a {@link Catalog} into chains, in one pass. Its memory grows with the gaps
 * and branches, but not with the number of objects. Not thread-safe.
 *
 * <p>Segments normally follow each other exactly. A late upload of a deposed leader adds a branch
 * with the same entries, and a chain follows the longest branch. A copy of the cluster adds one
 * with other entries, which {@link ArchiveVerifier} finds.
 */
final class ChainFinder {
  /**
   * How many segments of another writer one segment can span and still be joined. A writer looks
   * for others after every ten uploads.
   */
  static final int WINDOW = 1000;

  private final Map<State, Node> recentStates = new LinkedHashMap<>();
  private final Deque<ArchiveObject> recentSegments = new ArrayDeque<>();
  private final List<Root> roots = new ArrayList<>();

  /** The roots after whose end no segment has been listed yet. */
  private final Set<Root> openRoots = new HashSet<>();

  private final Set<ArchiveObject> overlapping =
      new TreeSet<>(Comparator.comparing(ArchiveObject::name));
  private boolean hasUnjoinedSegment;
  private long bytes;

  /** A snapshot to which no segment leads, and the longest chain from it. */
  private static final class Root {
    final int order;
    Chain longest;

    Root(int order, Chain longest) {
      this.order = order;
      this.longest = longest;
    }
  }

  /** The chain that leads to a state. */
  private static final class Node {
    final Root root;
    final Chain chain;
    boolean isContinued;

    Node(Root root, Chain chain) {
      this.root = root;
      this.chain = chain;
    }
  }

  /** Lists a catalog as far as its objects can overlap those that lead to a revision. */
  static ChainFinder scan(Catalog catalog, long revision) {
    ChainFinder finder = new ChainFinder();
    int beyond = 0;
    for (var objects = catalog.objects().iterator(); beyond < WINDOW && objects.hasNext(); ) {
      ArchiveObject object = objects.next();
      finder.add(object, catalog.isUsable(object));
      beyond = object.revision() > revision ? beyond + 1 : 0;
    }
    return finder;
  }

  /** Returns whether the next object, if it is usable, starts or continues a chain. */
  boolean needs(ArchiveObject object) {
    return object.kind() == Kind.SNAPSHOT
        ? !recentStates.containsKey(object.end())
        : recentStates.containsKey(object.start());
  }

  /** Adds the next of {@link Catalog#objects}. */
  void add(ArchiveObject object, boolean isUsable) {
    bytes += object.size();
    boolean isSegment = object.kind() == Kind.SEGMENT;
    for (var open = openRoots.iterator(); open.hasNext(); ) {
      Root root = open.next();
      Chain chain = root.longest;
      if (object.lastIndex() > chain.end().lastIndex() && (isSegment || chain.next() == null)) {
        root.longest = new Chain(chain.start(), chain.end(), chain.branches(), object);
        if (isSegment) {
          open.remove();
        }
      }
    }
    if (!isUsable || !needs(object)) {
      hasUnjoinedSegment |= isSegment && !roots.isEmpty();
    } else if (isSegment) {
      join(Objects.requireNonNull(recentStates.get(object.start())), object);
    } else {
      Root root = new Root(roots.size(), new Chain(object, object, Map.of(), null));
      roots.add(root);
      openRoots.add(root);
      recentStates.put(object.end(), new Node(root, root.longest));
    }
    if (recentStates.size() > WINDOW) {
      recentStates.remove(recentStates.keySet().iterator().next());
    }
  }

  private void join(Node parent, ArchiveObject segment) {
    Map<State, ArchiveObject> branches = parent.chain.branches();
    if (parent.isContinued) {
      branches = new HashMap<>(branches);
      branches.put(segment.start(), segment);
    }
    parent.isContinued = true;
    Root root = parent.root;
    Chain chain = new Chain(parent.chain.start(), segment, branches, null);
    recentStates.merge(
        segment.end(),
        new Node(root, chain),
        (old, added) -> old.root.order <= root.order ? old : added);
    if (segment.lastIndex() > root.longest.end().lastIndex()) {
      root.longest = chain;
      openRoots.add(root);
    }

    for (ArchiveObject earlier : recentSegments) {
      if (earlier.lastIndex() < segment.firstIndex()) {
        break;
      }
      Collections.addAll(overlapping, earlier, segment);
    }
    recentSegments.addFirst(segment);
    if (recentSegments.size() > WINDOW) {
      recentSegments.removeLast();
    }
  }

  /** Returns the chains that together cover all restorable points, oldest first. */
  List<Chain> chains() {
    List<Chain> chains = new ArrayList<>();
    long coveredIndex = -1;
    for (Root root : roots) {
      if (root.longest.end().lastIndex() > coveredIndex) {
        coveredIndex = root.longest.end().lastIndex();
        chains.add(root.longest);
      }
    }
    return chains;
  }

  /** Returns the chain that ends with one of the last {@link #WINDOW} states, or null. */
  @Nullable Chain chainTo(State state) {
    Node node = recentStates.get(state);
    return node == null ? null : node.chain;
  }

  /** Returns the joined segments that share an index with another such one, by last index. */
  Set<ArchiveObject> overlappingSegments() {
    return overlapping;
  }

  /** Returns whether a segment after the first snapshot continues no chain. */
  boolean hasUnjoinedSegment() {
    return hasUnjoinedSegment;
  }

  /** Returns the stored size of all added objects. */
  long bytes() {
    return bytes;
  }
}
