package io.tidemark.member.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.ReverseRequest;
import io.tidemark.api.peerpb.ReverseResponse;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import io.tidemark.raftcore.transport.TimelineHeader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceBlockingStub;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the limits on the resources that non-member clients can consume on a member's peer port.
 */
@Timeout(60)
@Tag("slow")
final class PeerPortLimitsTest {
  private static final int MAX_CONNECTIONS = 128;
  private static final long CALL_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int SETTINGS = 4;

  @TempDir Path directory;

  private final List<Socket> sockets = new ArrayList<>();
  private TestCluster cluster;
  private UUID group;
  private int port;
  private ManagedChannel channel;

  @BeforeEach
  void start() {
    cluster = new TestCluster(directory, 3);
    port = cluster.start(0).peerPort();
    group = LogLayout.groupId(cluster.initialMemberConfig(0).clusterId());
    channel = cluster.openPeerChannel(port);
  }

  @AfterEach
  void stop() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    channel.shutdownNow();
    cluster.close();
  }

  @Test
  void aFloodEvictsOnlyConnectionsOfItsOwnHost() throws Exception {
    Socket member = connect("127.0.0.3");
    handshake(member);
    Socket handshaking = connect("127.0.0.2");
    Socket oldest = connect("127.0.0.1");
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      connect("127.0.0.1");
      connectHttp2();
    }
    awaitClosed(oldest);
    ping(member);
    handshake(handshaking);
    assertAcceptsEntries();
  }

  @Test
  void evictsTheLongestIdleConnection() throws Exception {
    Socket active = connectHttp2();
    Socket idle = connectHttp2();
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      connectHttp2();
      ping(active);
    }
    awaitClosed(idle);
    assertAcceptsEntries();
  }

  @Test
  void reverseStreamsOfUnknownSendersAreRejected() {
    for (String sender : List.of("a".repeat(1 << 20), "abc")) {
      ReverseResponse ping =
          ReverseResponse.newBuilder()
              .setPing(ReverseResponse.Ping.newBuilder().setSender(sender).setRecipient(id(0)))
              .build();
      CompletableFuture<ReverseRequest> response =
          PeerClient.call(channel, reverseMethod(), ping, CALL_TIMEOUT_NANOS);
      Status status = Status.fromThrowable(assertThrows(ExecutionException.class, response::get));
      assertEquals("the sender is not a known member", status.getDescription());
    }
  }

  @Test
  void onlyAFewUnknownRaftSendersAreRemembered() throws Exception {
    String unknown = "the sender is not a member of this cluster";
    String huge = "a".repeat(1 << 20);
    assertRejected(unknown, () -> preVote(header(group, huge, id(0))));
    assertRejected(unknown, () -> preVote(header(group, "not hex", id(0))));
    ReadIndexRequestProto readIndex =
        ReadIndexRequestProto.newBuilder().setServerRequest(header(group, huge, id(0))).build();
    assertEquals(
        Status.Code.UNIMPLEMENTED,
        assertThrows(StatusRuntimeException.class, () -> stub().readIndex(readIndex))
            .getStatus()
            .getCode());
    assertRejected(
        unknown,
        () ->
            stub()
                .startLeaderElection(
                    StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(header(group, huge, id(0)))
                        .build()));
    assertRejected(
        "member ID mismatch: the peer URL leads to member " + id(0),
        () -> preVote(header(group, id(1), huge)));
    assertRejected(
        "cluster ID mismatch: the peer URL leads to member " + id(0) + " of another cluster",
        () -> preVote(header(new UUID(1, 2), "abc", id(0))));

    for (int i = 1; i <= 64; i++) {
      assertTrue(preVote(header(group, Integer.toHexString(i), id(0))));
    }
    assertRejected(unknown, () -> preVote(header(group, "fff", id(0))));
    assertTrue(preVote(header(group, "1", id(0))));
    assertAcceptsEntries();
    Set<String> series = cluster.member(0).log().peerMetrics().peerIds();
    assertEquals(64, series.stream().filter(id -> !Set.of(id(1), id(2)).contains(id)).count());
  }

  @Test
  void callsThatNameNoTimelineAreRejected() {
    channel.shutdownNow();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    assertRejected(
        TimelineHeader.mismatch(cluster.timeline(), ""),
        () -> preVote(header(group, id(1), id(0))));
    CompletableFuture<?> forward = callWithEmptyRequest(new PeerRpcMethods(group).forward);
    assertEquals(
        TimelineHeader.mismatch(cluster.timeline(), ""),
        Status.fromThrowable(assertThrows(ExecutionException.class, forward::get))
            .getDescription());
  }

  /** Through these services, anyone could append raw entries or change the configuration. */
  @Test
  void servesNeitherClientsNorAdministratorsOfRatis() {
    for (ServiceDescriptor service :
        List.of(
            RaftClientProtocolServiceGrpc.getServiceDescriptor(),
            AdminProtocolServiceGrpc.getServiceDescriptor())) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        CompletableFuture<?> response = callWithEmptyRequest(method);
        Status status = Status.fromThrowable(assertThrows(ExecutionException.class, response::get));
        assertEquals(Status.Code.UNIMPLEMENTED, status.getCode(), method.getFullMethodName());
      }
    }
  }

  private <Q> CompletableFuture<?> callWithEmptyRequest(MethodDescriptor<Q, ?> method) {
    return PeerClient.call(
        channel, method, method.parseRequest(InputStream.nullInputStream()), CALL_TIMEOUT_NANOS);
  }

  /** Without a leader, a linearizable request waits for two seconds. */
  @Test
  void waitingDescribeRequestsDoNotDisplaceProbes() throws Exception {
    long timeoutNanos = TimeUnit.SECONDS.toNanos(60);
    for (int round = 0; round < 12; round++) {
      for (int i = 0; i < 100; i++) {
        var unused =
            DiscoveryRpc.describe(
                channel,
                DescribeClusterRequest.newBuilder().setLinearizable(true).build(),
                timeoutNanos);
      }
      DescribeClusterResponse probe =
          DiscoveryRpc.describe(channel, DescribeClusterRequest.getDefaultInstance(), timeoutNanos)
              .get();
      assertEquals(id(0), PeerIds.of(probe.getMemberId()));
    }
  }

  private void assertAcceptsEntries() throws Exception {
    try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, 1, 0)) {
      assertEquals(1, leader.append(0, 0, 1).get().getMatchIndex());
    }
  }

  private static void assertRejected(String description, Executable request) {
    Status status = assertThrows(StatusRuntimeException.class, request).getStatus();
    assertEquals(Status.Code.FAILED_PRECONDITION, status.getCode());
    assertEquals(description, status.getDescription());
  }

  private String id(int member) {
    return PeerIds.of(cluster.initialMembers().get(member).id());
  }

  private RaftServerProtocolServiceBlockingStub stub() {
    return RaftServerProtocolServiceGrpc.newBlockingStub(channel);
  }

  private boolean preVote(RaftRpcRequestProto header) {
    return stub()
        .requestVote(
            RequestVoteRequestProto.newBuilder().setServerRequest(header).setPreVote(true).build())
        .getServerReply()
        .getSuccess();
  }

  private static RaftRpcRequestProto header(UUID group, String sender, String recipient) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(sender))
        .setReplyId(ByteString.copyFromUtf8(recipient))
        .setRaftGroupId(
            RaftGroupIdProto.newBuilder().setId(RaftGroupId.valueOf(group).toByteString()))
        .build();
  }

  private MethodDescriptor<ReverseResponse, ReverseRequest> reverseMethod() {
    PeerRpcMethods methods = new PeerRpcMethods(group);
    return methods.reverse(methods.forward);
  }

  private Socket connect(String from) throws IOException {
    Socket socket = new Socket("127.0.0.1", port, InetAddress.getByName(from), 0);
    sockets.add(socket);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(30_000);
    return socket;
  }

  private Socket connectHttp2() throws IOException {
    Socket socket = connect("127.0.0.1");
    handshake(socket);
    return socket;
  }

  private static void handshake(Socket socket) throws IOException {
    byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);
    socket.getOutputStream().write(preface);
    ping(socket);
  }

  /** Performs a round trip with a SETTINGS frame, because gRPC rate-limits PING frames. */
  private static void ping(Socket socket) throws IOException {
    socket.getOutputStream().write(new byte[] {0, 0, 0, SETTINGS, 0, 0, 0, 0, 0});
    DataInputStream in = new DataInputStream(socket.getInputStream());
    boolean acknowledged = false;
    while (!acknowledged) {
      int lengthAndType = in.readInt();
      int flags = in.readByte();
      in.skipNBytes(Integer.BYTES + (lengthAndType >>> 8));
      acknowledged = lengthAndType == SETTINGS && flags == 1;
    }
  }

  /** Throws a {@link SocketTimeoutException} if the connection stays open. */
  private static void awaitClosed(Socket socket) throws IOException {
    try {
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (SocketException reset) {
      // The member closed the connection with unread data.
    }
  }
}
