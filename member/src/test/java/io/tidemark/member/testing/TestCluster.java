package io.tidemark.member.testing;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.FatalErrorHandler;
import io.tidemark.member.RaftMember;
import io.tidemark.member.bootstrap.ClusterBootstrap;
import io.tidemark.member.bootstrap.StartupMode;
import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.MemberEnvironment;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.config.WalConfig;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.raftcore.fixtures.LocalCluster;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.watch.model.WatchLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A cluster of real members in this JVM, using real sockets and disks. */
public final class TestCluster extends LocalCluster {
  public static final MemberEnvironment ENVIRONMENT =
      new MemberEnvironment(System::nanoTime, PeerAddressMapper.ofProcess());

  private static final Duration SLOW_APPLY_THRESHOLD = Duration.ofMillis(100);

  public final Queue<Long> removed = new ConcurrentLinkedQueue<>();
  private final List<PeerInfo> addedMembers = new ArrayList<>();
  private final Duration electionTimeout;
  private final BackgroundTasksConfig backgroundTasks;
  private final Path directory;
  private final RaftLimits limits;

  private final List<@Nullable RaftMember> members = new ArrayList<>();

  private boolean timelines;

  public TestCluster(Path directory, int size) {
    this(directory, size, RaftLimits.defaults());
  }

  public TestCluster(Path directory, int size, RaftLimits limits) {
    this(directory, size, limits, ELECTION_TIMEOUT);
  }

  public TestCluster(Path directory, int size, BackgroundTasksConfig backgroundTasks) {
    this(directory, size, RaftLimits.defaults(), ELECTION_TIMEOUT, backgroundTasks);
  }

  public TestCluster(Path directory, int size, RaftLimits limits, Duration electionTimeout) {
    this(directory, size, limits, electionTimeout, BackgroundTasksConfig.NONE);
  }

  private TestCluster(
      Path directory,
      int size,
      RaftLimits limits,
      Duration electionTimeout,
      BackgroundTasksConfig backgroundTasks) {
    super(size);
    this.backgroundTasks = backgroundTasks;
    this.electionTimeout = electionTimeout;
    this.directory = directory;
    this.limits = limits;
    members.addAll(Collections.nCopies(size, null));
  }

  /**
   * Lets new members agree on a random timeline. By default they have a fixed one, so that a {@link
   * FakeRaftPeer} can stand in for members that are not running.
   */
  public TestCluster withTimelines() {
    timelines = true;
    return this;
  }

  @Override
  public String timeline() {
    return "fixed";
  }

  public TestCluster startAll() throws InterruptedException {
    for (int i = 0; i < initialMembers().size(); i++) {
      start(i);
    }
    for (RaftMember member : runningMembers()) {
      if (!member.awaitReady(Duration.ofSeconds(30))) {
        close();
        throw new AssertionError("not ready: " + member.statusReporter().status());
      }
    }
    // A new cluster raises its level by itself, which must not happen in the middle of a test.
    try {
      assertTimeoutPreemptively(
          Duration.ofSeconds(30),
          () ->
              await(
                  "the highest feature level",
                  () -> runningMembers().stream().allMatch(TestCluster::isAtHighestLevel)));
    } catch (AssertionError e) {
      close();
      throw e;
    }
    return this;
  }

  private static boolean isAtHighestLevel(RaftMember member) {
    return member.store().clusterVersion().level().equals(SupportedLevels.OF_PROCESS.max());
  }

  public RaftMember start(int i) {
    RaftMemberConfig flags = initialMemberConfig(i);
    try {
      // A first start asks no peer, because a fake one would not respond.
      boolean first = Files.notExists(flags.memberDirectory().resolve(MetadataFile.NAME));
      return start(i, first ? flags : resolve(flags, StartupMode.STATIC, false));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** Starts a member with {@code --force-new-cluster}. */
  public RaftMember forceNewCluster(int i) throws IOException {
    return start(i, force(config(allMembers().get(i), allMembers())));
  }

  /** Applies {@code --force-new-cluster} to a data directory, without starting its member. */
  public static RaftMemberConfig force(RaftMemberConfig flags) throws IOException {
    return resolve(flags, StartupMode.STATIC, true);
  }

  private static RaftMemberConfig resolve(RaftMemberConfig flags, StartupMode mode, boolean force)
      throws IOException {
    return ClusterBootstrap.resolveConfig(
        flags, mode, force, RevisionBump.NONE, ENVIRONMENT.addressMapper());
  }

  public MetadataFile metadata(int i) throws IOException {
    return MetadataFile.open(directoryOf(i).resolve("member"));
  }

  /** Waits until the members have failed because of a fence, takes those errors, and stops them. */
  public void awaitFenced(int... fenced) {
    for (int i : fenced) {
      String error = allMembers().get(i).name() + " probing .* a member has fenced timeline .*";
      await("the fence of member " + i, () -> fatalErrors.stream().anyMatch(e -> e.matches(error)));
      fatalErrors.removeIf(e -> e.matches(error));
      abort(i);
    }
  }

  /** Returns the configuration that the flags of an initial member would produce. */
  public RaftMemberConfig initialMemberConfig(int i) {
    return config(initialMembers().get(i), initialMembers());
  }

  private RaftMemberConfig config(PeerInfo self, List<PeerInfo> initialCluster) {
    return new RaftMemberConfig(
        clusterId(),
        self.id(),
        timelines
            ? DirectoryIdentity.create(new SecureRandom())
            : new DirectoryIdentity(
                self.id(),
                0,
                timeline(),
                Map.of(),
                initialMembers().stream().collect(Collectors.toMap(PeerInfo::id, PeerInfo::id)),
                Map.of()),
        self.name(),
        initialCluster,
        List.of("http://127.0.0.1:1"),
        directory.resolve(self.name()),
        WalConfig.DEFAULTS,
        List.of(self.peerUrls().get(0)),
        null,
        electionTimeout.dividedBy(10),
        electionTimeout,
        SLOW_APPLY_THRESHOLD,
        MemoryBudget.DEFAULT,
        limits,
        MvccLimits.defaults(),
        WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()),
        backgroundTasks);
  }

  private RaftMember start(int i, RaftMemberConfig config) {

    RaftMember member =
        RaftMember.start(
            config,
            ENVIRONMENT,
            new RecordingErrorHandler(config.memberId()),
            () -> {},
            newMetrics(i));
    members.set(i, member);
    return member;
  }

  /** Reserves an index and a port for a new member, without adding it to the cluster. */
  public PeerInfo allocateMember(long id) {
    int port = FreePorts.take();
    members.add(null);

    PeerInfo newMember =
        new PeerInfo(id, "n" + port, List.of(URI.create("http://127.0.0.1:" + port)));
    addedMembers.add(newMember);
    return newMember;
  }

  /**
   * Starts a new member that joins the cluster, with {@code others} and itself as {@code
   * --initial-cluster}.
   */
  public RaftMember join(PeerInfo newMember, List<PeerInfo> others) throws IOException {
    List<PeerInfo> initialCluster = new ArrayList<>(others);
    initialCluster.add(newMember);
    int i = initialMembers().size() + addedMembers.indexOf(newMember);
    return start(i, resolve(config(newMember, initialCluster), StartupMode.JOIN, false));
  }

  public List<PeerInfo> addedMembers() {
    return addedMembers;
  }

  public static List<Member> memberTable(RaftMember member) {
    try (ReadView view = member.store().view()) {
      return MemberTable.members(view);
    }
  }

  private final class RecordingErrorHandler implements FatalErrorHandler {
    private final long id;

    RecordingErrorHandler(long id) {
      this.id = id;
    }

    @Override
    public void onFatalError(String name, String operation, Throwable cause) {
      fatalErrors.add(name + " " + operation + ": " + cause);
    }

    @Override
    public void onRemoved(String name) {
      removed.add(id);
    }
  }

  public void stop(int i) {
    RaftMember member = members.set(i, null);
    if (member != null) {
      member.stop(Duration.ofSeconds(2));
    }
  }

  /** Stops a member as if it were killed: its log has entries that its store has not flushed. */
  public void abort(int i) {
    RaftMember member = members.set(i, null);
    if (member != null) {
      member.abort();
    }
  }

  public RaftMember member(int i) {
    RaftMember member = members.get(i);
    if (member == null) {
      throw new AssertionError("member " + i + " is stopped");
    }
    return member;
  }

  public Path directoryOf(int i) {
    return directory.resolve(allMembers().get(i).name());
  }

  private List<PeerInfo> allMembers() {
    return Stream.concat(initialMembers().stream(), addedMembers.stream()).toList();
  }

  public List<RaftMember> runningMembers() {
    List<RaftMember> alive = new ArrayList<>();
    for (RaftMember member : members) {
      if (member != null) {
        alive.add(member);
      }
    }
    return alive;
  }

  @Override
  protected boolean isLeader(int i) {
    RaftMember member = members.get(i);
    if (member == null) {
      return false;
    }
    RaftStatus status = member.statusReporter().status();
    return status.leaderId() == status.memberId();
  }

  public CompletableFuture<ProposalResult> put(int i, String key, ByteString value) {
    PutRequest request =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
    return member(i).proposals().propose(Command.put(request));
  }

  /** Puts a key and returns the revision. Fails the test if the put is not applied. */
  public long putSync(int i, String key, String value) throws Exception {
    return revision(put(i, key, ByteString.copyFromUtf8(value)).get(20, TimeUnit.SECONDS));
  }

  public static long revision(ProposalResult result) {
    if (result instanceof ProposalResult.Applied applied
        && applied.commandResult() instanceof CommandResult.Success success) {
      try {
        return PutResponse.parseFrom(success.response()).getHeader().getRevision();
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
    throw new AssertionError("not applied: " + result);
  }

  public ReadBarrierResult readBarrier(int i) throws Exception {
    return member(i).reads().readBarrier().get(20, TimeUnit.SECONDS);
  }

  /**
   * Returns an index that covers every write that any member has acknowledged. The leader's applied
   * index is not enough, because a follower may apply and acknowledge an entry first.
   */
  public long committedIndex(int i) throws Exception {
    assertInstanceOf(ReadBarrierResult.Passed.class, readBarrier(i));
    return member(i).statusReporter().status().appliedIndex();
  }

  /**
   * Performs a linearizable read. Returns null if the read barrier fails or the key does not exist.
   */
  public @Nullable String read(int i, String key) throws Exception {
    return readBarrier(i) instanceof ReadBarrierResult.Passed ? readSerializable(i, key) : null;
  }

  public @Nullable String readSerializable(int i, String key) {
    try (ReadView view = member(i).store().view()) {
      KeyValue kv = view.get(ByteString.copyFromUtf8(key), 0);
      return kv == null ? null : kv.getValue().toStringUtf8();
    }
  }

  /**
   * Returns the hash of a member's store, independent of how far physical compaction has
   * progressed.
   */
  public KvHash kvHash(int i) {
    try (ReadView view = member(i).store().view()) {
      KvHash hash = view.hash(0);
      return new KvHash(hash.revision(), hash.compactRevision(), 0, hash.hash());
    }
  }

  /** Transfers leadership, and repeats a transfer that was aborted after an election timeout. */
  public void moveLeaderTo(int i) {
    await(
        "member " + i + " to lead",
        () ->
            member(awaitLeader(-1)).admin().transferLeadership(peer(i).id()).join()
                    == LeadershipTransferResult.DONE
                && isLeader(i));
  }

  public void awaitRevision(int i, long revision) {
    await("revision " + revision, () -> member(i).store().revision() >= revision);
  }

  @Override
  public void close() {
    for (int i = 0; i < members.size(); i++) {
      stop(i);
    }
    super.close();
  }
}
