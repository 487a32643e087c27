package io.tidemark.raftcore.stock;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Plain Ratis servers, with Ratis's own gRPC transport, log appender and elections. They are
 * numbered from 0, and reach each other through a {@link ToyNetwork}: each server is given its own
 * addresses of the others, and Ratis keeps the first address that it learns for a peer.
 *
 * <p>Only the test's thread may call it.
 */
final class StockCluster implements AutoCloseable {
  static final int A = 0;
  static final int B = 1;
  static final int C = 2;
  static final int D = 3;
  static final int E = 4;

  private static final String NETTY_PROPERTY = "io.netty.allocator.useCacheForAllThreads";

  static {
    // Loading GrpcFactory sets this property, which other tests in this JVM must not see.
    boolean wasSet = System.getProperty(NETTY_PROPERTY) != null;
    var unused = new GrpcFactory(new Parameters());
    if (!wasSet) {
      System.clearProperty(NETTY_PROPERTY);
    }
  }

  /**
   * The range of a server's election timeout. A leader sends heartbeats at half the minimum, and
   * needs responses from a quorum within the maximum.
   */
  record Timeouts(Duration min, Duration max) {
    /** A timeout that does not expire during a test, which then decides who campaigns and when. */
    static final Timeouts NEVER = new Timeouts(Duration.ofMillis(200), Duration.ofDays(20));
  }

  private final ToyNetwork network = new ToyNetwork();
  private final RaftGroupId group = RaftGroupId.randomId();
  private final Map<Integer, RaftServer> servers = new HashMap<>();
  private final Path directory;
  private final int voters;
  private final int[] ports;

  /** The initial configuration has the voters first, and then the listeners. Starts no server. */
  StockCluster(Path directory, int voters, int listeners) {
    this.directory = directory;
    this.voters = voters;
    this.ports = IntStream.range(0, voters + listeners).map(i -> FreePorts.take()).toArray();
  }

  /** The message of a test whose defect has not occurred. */
  static String fixed(String defect, String workaround) {
    return "Ratis seems to have fixed this defect: %s. Check whether %s can go, and update %s"
        .formatted(defect, workaround, "raft-core/ratis/bug-reports.md");
  }

  ToyNetwork network() {
    return network;
  }

  /** Starts or restarts servers. */
  void start(Timeouts timeouts, int... nodes) throws IOException {
    for (int node : nodes) {
      List<RaftPeer> peers =
          IntStream.range(0, ports.length)
              .mapToObj(
                  i -> peer(node, i, i < voters ? RaftPeerRole.FOLLOWER : RaftPeerRole.LISTENER))
              .toList();
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(id(node))
              .setGroup(RaftGroup.valueOf(group, peers))
              .setOption(Files.exists(storage(node)) ? StartupOption.RECOVER : StartupOption.FORMAT)
              .setProperties(properties(node, timeouts))
              .setStateMachine(new RegisterStateMachine())
              .build();
      servers.put(node, server);
      server.start();
    }
  }

  private RaftProperties properties(int node, Timeouts timeouts) {
    RaftProperties p = new RaftProperties();
    GrpcConfigKeys.Server.setHost(p, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(p, ports[node]);
    RaftServerConfigKeys.setStorageDir(p, List.of(storage(node).toFile()));
    RaftServerConfigKeys.Rpc.setTimeoutMin(p, timeDuration(timeouts.min()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(p, timeDuration(timeouts.max()));
    RaftServerConfigKeys.Rpc.setRequestTimeout(p, TimeDuration.ONE_MINUTE);
    RaftServerConfigKeys.Read.setOption(p, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    // As in Tidemark. Otherwise each commit appends another entry, which records the commit index.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
    RaftServerConfigKeys.Log.setPreallocatedSize(p, SizeInBytes.valueOf("64KB"));
    return p;
  }

  private static TimeDuration timeDuration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }

  private Path storage(int node) {
    return directory.resolve(id(node).toString());
  }

  private static RaftPeerId id(int node) {
    return RaftPeerId.valueOf("stock-" + (char) ('A' + node));
  }

  private RaftPeer peer(int from, int to, RaftPeerRole role) {
    return RaftPeer.newBuilder()
        .setId(id(to))
        .setAddress("127.0.0.1:" + network.proxyPort(from, to, ports[to]))
        .setStartupRole(role)
        .build();
  }

  RaftServer server(int node) {
    RaftServer server = servers.get(node);
    if (server == null) {
      throw new IllegalStateException(id(node) + " is not running");
    }
    return server;
  }

  RaftServer.Division division(int node) {
    try {
      return server(node).getDivision(group);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  DivisionInfo info(int node) {
    return division(node).getInfo();
  }

  RaftLog log(int node) {
    return division(node).getRaftLog();
  }

  /** Returns the header of a Raft message, for a test that passes one to a server itself. */
  RaftRpcRequestProto header(int from, int to) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(id(from).toByteString())
        .setReplyId(id(to).toByteString())
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
        .build();
  }

  /**
   * Makes a follower campaign now, with the message that a leadership transfer uses. Its log must
   * be empty, or end in its current term with an entry of A.
   */
  void campaign(int node) throws IOException {
    TermIndex last = log(node).getLastEntryTermIndex();
    StartLeaderElectionRequestProto request =
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(header(A, node))
            .setLeaderLastEntry(last == null ? TermIndexProto.getDefaultInstance() : last.toProto())
            .build();
    assertTrue(
        server(node).startLeaderElection(request).getServerReply().getSuccess(),
        id(node) + " did not campaign");
  }

  /** Waits until a server leads and has committed an entry of its term. */
  void awaitLeader(int node) {
    await(id(node) + " to lead", () -> info(node).isLeaderReady());
  }

  /** Waits until the followers have fsynced the leader's whole log. */
  void awaitReplication(int leader, int... followers) {
    long last = log(leader).getNextIndex() - 1;
    for (int node : followers) {
      await(id(node) + " to have entry " + last, () -> log(node).getFlushIndex() >= last);
    }
  }

  CompletableFuture<RaftClientReply> writeAsync(int node, String value) throws IOException {
    return submit(node, RaftClientRequest.writeRequestType(), value);
  }

  /** Commits a value, and returns the index of its entry. */
  long write(int node, String value) throws Exception {
    RaftClientReply reply = writeAsync(node, value).get();
    assertTrue(reply.isSuccess(), reply::toString);
    return reply.getLogIndex();
  }

  /** Starts a linearizable read, which yields the value or else a description of the failure. */
  CompletableFuture<String> readAsync(int node) throws IOException {
    return submit(node, RaftClientRequest.readRequestType(), "read")
        .thenApply(r -> r.isSuccess() ? r.getMessage().getContent().toStringUtf8() : r.toString())
        .exceptionally(Throwable::toString);
  }

  private CompletableFuture<RaftClientReply> submit(
      int node, RaftClientRequest.Type type, String message) throws IOException {
    return server(node)
        .submitClientRequestAsync(
            RaftClientRequest.newBuilder()
                .setClientId(ClientId.randomId())
                .setServerId(id(node))
                .setGroupId(group)
                .setType(type)
                .setMessage(Message.valueOf(message))
                .build());
  }

  /** Asks the leader for a configuration with these voters and no listeners. */
  CompletableFuture<RaftClientReply> setVotersAsync(int leader, int... nodes) throws IOException {
    List<RaftPeer> peers =
        IntStream.of(nodes).mapToObj(node -> peer(leader, node, RaftPeerRole.FOLLOWER)).toList();
    return server(leader)
        .setConfigurationAsync(
            new SetConfigurationRequest(ClientId.randomId(), id(leader), group, 0, peers));
  }

  /** Stops servers in parallel, because each can take a second. */
  void stop(int... nodes) {
    CompletableFuture.allOf(
            IntStream.of(nodes)
                .mapToObj(this::server)
                .map(s -> CompletableFuture.runAsync(() -> close(s), r -> new Thread(r).start()))
                .toArray(CompletableFuture<?>[]::new))
        .join();
    IntStream.of(nodes).forEach(servers::remove);
  }

  private static void close(RaftServer server) {
    try {
      server.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    // First, because a server that closes waits for the calls that a partition holds back.
    network.close();
    stop(servers.keySet().stream().mapToInt(node -> node).toArray());
  }
}
