package io.tidemark.raftcore.testing;

import static com.google.common.util.concurrent.Uninterruptibles.sleepUninterruptibly;

import com.google.protobuf.ByteString;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.Leadership;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.fixtures.LocalCluster;
import io.tidemark.raftcore.node.RatisAccess;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.transport.PeerAddressBook;
import io.tidemark.raftcore.transport.TimelineHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of replicated logs in this JVM, each with a {@link ToyStateMachine}. Two leaders in a
 * term, or two configurations at an index, count as fatal errors.
 */
public final class ToyCluster extends LocalCluster {
  /** A snapshot after every 64 KiB of entries, in segments of 16 KiB. */
  public static final RaftLimits SMALL_LIMITS =
      new RaftLimits(16 << 10, 4 << 10, 1, 64 << 10, 64 << 10, 0, 0, 1 << 20, 8 << 20);

  public static final long REQUEST_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final Path directory;
  private final RaftLimits limits;
  private final Duration electionTimeout;
  private final List<PeerInfo> peers = new CopyOnWriteArrayList<>(initialMembers());
  private final Map<Integer, ToyNode> running = new ConcurrentHashMap<>();
  private final Map<Integer, RaftLimits> limitsByNode = new ConcurrentHashMap<>();
  private final Map<String, Duration> fsyncDelays = new ConcurrentHashMap<>();
  private final Map<Long, Integer> leaders = new ConcurrentHashMap<>();
  private final Map<Long, ConfState> committed = new ConcurrentHashMap<>();
  private volatile @Nullable ToyNetwork network;

  public ToyCluster(Path directory, int size) {
    this(directory, size, ELECTION_TIMEOUT);
  }

  public ToyCluster(Path directory, int size, Duration electionTimeout) {
    this(directory, size, RaftLimits.defaults(), electionTimeout);
  }

  public ToyCluster(Path directory, int size, RaftLimits limits, Duration electionTimeout) {
    super(size);
    this.directory = directory;
    this.limits = limits;
    this.electionTimeout = electionTimeout;
  }

  @Override
  public String timeline() {
    return "toy";
  }

  /** Starts the initial members, and waits until each has applied the first leader's entry. */
  public ToyCluster startAll() {
    for (int i = 0; i < initialMembers().size(); i++) {
      start(i);
    }
    running.keySet().forEach(this::committedIndex);
    return this;
  }

  public void start(int i) {
    PeerAddressBook addressBook =
        new PeerAddressBook(new TimelineHeader(this::timeline), address -> route(i, address));
    peers.forEach(peer -> addressBook.put(PeerIds.of(peer.id()), peer.peerUrls()));
    try {
      ToyNode node =
          new ToyNode(
              config(i),
              newStateMachine(i),
              addressBook,
              newMetrics(i),
              term -> record(leaders, term, i, "leaders in term"),
              fatalErrors::add);
      running.put(i, node);
      node.start(() -> peers.stream().map(PeerInfo::id).filter(id -> id != id(i)).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private RaftNodeConfig config(int i) {
    return new RaftNodeConfig(
        clusterId(),
        id(i),
        directoryOf(i),
        true,
        peers.get(i).peerUrls(),
        electionTimeout.dividedBy(10),
        electionTimeout,
        limitsByNode.getOrDefault(i, limits),
        MemoryBudget.DEFAULT.heap());
  }

  private ToyStateMachine newStateMachine(int i) throws IOException {
    return new ToyStateMachine(
        config(i),
        initialCluster(),
        (conf, index) -> record(committed, index, conf, "configurations at index"));
  }

  /** Reports a fatal error if two nodes disagree. */
  private <V> void record(Map<Long, V> history, long key, V value, String what) {
    V other = history.putIfAbsent(key, value);
    if (other != null && !other.equals(value)) {
      fatalErrors.add("two %s %d: %s and %s".formatted(what, key, other, value));
    }
  }

  public ConfState initialCluster() {
    return new ConfState(
        initialMembers().stream().map(PeerInfo::id).collect(Collectors.toSet()), Set.of());
  }

  /** Returns the configuration at an index, or none unless some node has applied that index. */
  public ConfState committedConfiguration(long index) {
    return committed.getOrDefault(index, ConfState.NONE);
  }

  /** Gives an initial member that has never run the state of a backup. */
  public void restore(int i, List<String> backup) {
    try {
      newStateMachine(i).restoreBackup(backup);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Overrides the limits of a node from its next start on. */
  public void setLimits(int i, RaftLimits nodeLimits) {
    limitsByNode.put(i, nodeLimits);
  }

  /** Makes each fsync of a node's log, term and vote take longer. */
  public void delayFsyncs(int i, Duration delay) {
    fsyncDelays.put(peerId(i), delay);
    Failpoint.BEFORE_SYNC.enable(() -> awaitFsyncs(Thread.currentThread().getName(), 1));
    Failpoint.BEFORE_SYNC_HARD_STATE.enable(
        String.class,
        id -> {
          awaitFsyncs(id, 2); // of the file and of its directory
          return false;
        });
  }

  private void awaitFsyncs(String name, int count) {
    fsyncDelays.forEach((peerId, delay) -> {
      if (name.contains(peerId)) {
        sleepUninterruptibly(delay.multipliedBy(count));
      }
    });
  }

  /** Ends the delays of {@link #delayFsyncs}. */
  public void stopDelayingFsyncs() {
    if (!fsyncDelays.isEmpty()) {
      fsyncDelays.clear();
      Failpoint.BEFORE_SYNC.disable();
      Failpoint.BEFORE_SYNC_HARD_STATE.disable();
    }
  }

  /** Routes all peer traffic through proxies. Must be called before any node starts. */
  public ToyNetwork useNetwork() {
    ToyNetwork created = new ToyNetwork();
    network = created;
    return created;
  }

  private HostPort route(int from, HostPort address) {
    ToyNetwork proxies = network;
    for (int to = 0; proxies != null && to < peers.size(); to++) {
      if (peer(to).peerUrls().get(0).getPort() == address.port()) {
        return proxies.route(from, to, address, running.containsKey(to));
      }
    }
    return address;
  }

  /** Waits for a ready leader, and returns the one with the highest term. */
  public int awaitLatestLeader() {
    int[] found = {-1};
    await(
        "a ready leader",
        () -> {
          found[0] =
              runningNodes().stream()
                  .filter(i -> leadership(i).readyLeaderTerm() >= 0)
                  .max(Comparator.comparingLong(i -> leadership(i).term()))
                  .orElse(-1);
          return found[0] >= 0;
        });
    return found[0];
  }

  /** Commits a configuration, and waits until its leader has applied it. */
  public void configure(Set<Integer> voters, Set<Integer> learners) {
    ConfState conf = confState(voters, learners);
    await(
        "the voters " + voters + " and the learners " + learners,
        () -> {
          int leader = awaitLatestLeader();
          if (isDeposed(leader)) {
            return false;
          }
          ToyStateMachine stateMachine = stateMachine(leader);
          if (!stateMachine.confState().equals(conf)) {
            var unused = beginChange(leader, voters, learners);
          }
          while (leadership(leader).isLeader()
              && !node(leader).group().unappliedChanges().isEmpty()) {
            LockSupport.parkNanos(1_000_000);
          }
          // A leader that removes itself steps down just before it applies the entry.
          await(
              "the committed entries",
              () -> stateMachine.applied().index() >= log(leader).entries().commitIndex());
          return stateMachine.confState().equals(conf);
        });
  }

  /**
   * Returns whether a later leader has committed an entry. A leader that is cut off can outlast its
   * successor, and knows nothing of that one's changes.
   */
  private boolean isDeposed(int leader) {
    long term = leadership(leader).readyLeaderTerm();
    return runningNodes().stream().anyMatch(i -> stateMachine(i).applied().term() > term);
  }

  /** Tries once to transfer leadership, and returns whether that succeeded. */
  public boolean transferLeadership(int leader, int transferee) {
    return leadership(leader).transferTo(id(transferee), Duration.ofSeconds(3)).join()
        == LeadershipTransferResult.DONE;
  }

  /** Tries once to append a configuration, and returns the index of its entry. */
  public OptionalLong beginChange(int leader, Set<Integer> voters, Set<Integer> learners) {
    ConfState conf = confState(voters, learners);
    long applied = stateMachine(leader).applied().index();
    return node(leader).group().changeConfiguration(conf, ToyStateMachine.command(conf), applied);
  }

  public ConfState confState(Set<Integer> voters, Set<Integer> learners) {
    return new ConfState(ids(voters), ids(learners));
  }

  public Set<Long> ids(Set<Integer> nodes) {
    return nodes.stream().map(this::id).collect(Collectors.toSet());
  }

  @Override
  public PeerInfo peer(int i) {
    return peers.get(i);
  }

  /** Starts a node that is not in the configuration yet, and returns its index. */
  public int startNewNode() {
    int i = allocateNode();
    start(i);
    return i;
  }

  /** Gives a new node its ID and URL without starting it, and returns its index. */
  public int allocateNode() {
    int i = peers.size();
    PeerInfo peer = newPeer(~id(0) + i, "new" + i);
    peers.add(peer);
    for (ToyNode node : running.values()) {
      node.log.addressBook().put(PeerIds.of(peer.id()), peer.peerUrls());
    }
    return i;
  }

  /** Stops a node and saves its state machine. Leadership is not transferred. */
  public void stop(int i) {
    ToyStateMachine stateMachine = stateMachine(i);
    abort(i);
    stateMachine.flush();
  }

  /** Stops a node as if it were killed: its state machine keeps only the last checkpoint. */
  public void abort(int i) {
    running(i).close();
    running.remove(i);
  }

  public long id(int i) {
    return peers.get(i).id();
  }

  public String peerId(int i) {
    return PeerIds.of(id(i));
  }

  public Path directoryOf(int i) {
    return directory.resolve(peers.get(i).name());
  }

  public List<Integer> runningNodes() {
    return List.copyOf(running.keySet());
  }

  public ReplicatedLog log(int i) {
    return running(i).log;
  }

  public RatisNode node(int i) {
    return RatisAccess.node(log(i));
  }

  public Leadership leadership(int i) {
    return log(i).leadership();
  }

  public ToyStateMachine stateMachine(int i) {
    return running(i).stateMachine;
  }

  private ToyNode running(int i) {
    return Objects.requireNonNull(running.get(i), () -> "node " + i + " is stopped");
  }

  @Override
  protected boolean isLeader(int i) {
    return running.containsKey(i) && peerId(i).equals(leadership(i).leader());
  }

  /** Proposes a line once, through node {@code i} to node {@code leader}. */
  public SubmitResult propose(int i, int leader, String line) {
    return propose(i, peerId(leader), line);
  }

  private SubmitResult propose(int i, String leader, String line) {
    return log(i)
        .propose(leader, ByteString.copyFromUtf8(line), REQUEST_TIMEOUT_NANOS)
        .orTimeout(REQUEST_TIMEOUT_NANOS, TimeUnit.NANOSECONDS)
        .join();
  }

  /**
   * Proposes a line through a node until a leader has applied it, and waits until that node has
   * applied it too.
   *
   * @return the number of the line, from 1
   */
  public int append(int i, String line) {
    await(
        "a leader to apply the proposal",
        () -> {
          String leader = leadership(i).leader();
          return leader != null && propose(i, leader, line) == SubmitResult.APPLIED;
        });
    await("the proposer to apply the line", () -> stateMachine(i).lines().contains(line));
    return stateMachine(i).lines().indexOf(line) + 1;
  }

  /** Appends lines of 4 KiB until a node has purged its log beyond an index. */
  public void appendUntilPurged(int i, long index) {
    while (gauge(i, "tidemark_raft_log_start_index") <= index) {
      append(i, stateMachine(i).lines().size() + "x".repeat(4 << 10));
    }
  }

  /** Repeats ReadIndex until it succeeds, and returns the index once the node has applied it. */
  public long committedIndex(int i) {
    AtomicLong index = new AtomicLong();
    await(
        "a read index",
        () ->
            log(i)
                .readIndex(REQUEST_TIMEOUT_NANOS)
                .thenAccept(index::set)
                .handle((done, failure) -> failure == null)
                .orTimeout(REQUEST_TIMEOUT_NANOS, TimeUnit.NANOSECONDS)
                .join());
    await("entry " + index, () -> stateMachine(i).applied().index() >= index.get());
    return index.get();
  }

  /** Performs a linearizable read of all lines. */
  public List<String> read(int i) {
    committedIndex(i);
    return stateMachine(i).lines();
  }

  public void awaitLines(int i, int count) {
    await(count + " lines", () -> stateMachine(i).lines().size() >= count);
  }

  @Override
  public void close() {
    stopDelayingFsyncs();
    runningNodes().forEach(this::abort);
    Optional.ofNullable(network).ifPresent(ToyNetwork::close);
    super.close();
  }
}
