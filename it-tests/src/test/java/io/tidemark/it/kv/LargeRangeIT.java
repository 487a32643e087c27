package io.tidemark.it.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that the smallest member serves unpaged ranges that it cannot build on its heap. */
@Tag("kv")
@SuppressWarnings("NullAway.Init")
class LargeRangeIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int KEYS = 60;
  private static final RangeRequest ALL = OverloadIT.prefix("large");
  private static final JsonFormat.Printer JSON =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;
  private static MemberClient client;

  /** Stores 30 MB, in runs of tiny and of the largest values. */
  @BeforeAll
  static void start() {
    cluster = CLUSTERS.start(ClusterSpec.of(1).flags("--memory-bytes=" + (256 << 20)));
    client = cluster.client(0).withTimeout(TIMEOUT);
    for (int i = 0; i < KEYS; i++) {
      String key = "large/" + (1000 + i);
      client.put(key, i % 30 < 20 ? key : key.repeat(150_000)).orThrow();
    }
  }

  @Test
  void responseEqualsThePages() {
    long revision =
        client
            .range(ALL.toBuilder().setCountOnly(true).build())
            .orThrow()
            .getHeader()
            .getRevision();
    for (RangeRequest request :
        List.of(
            ALL,
            ALL.toBuilder().setLimit(25).build(),
            ALL.toBuilder().setRevision(28).build(),
            ALL.toBuilder().setMinCreateRevision(28).setLimit(28).build())) {
      RangeResponse whole = client.range(request).orThrow();
      assertEquals(revision, whole.getHeader().getRevision());
      assertTrue(paged(request).equals(whole), request::toString);
    }
  }

  private static RangeResponse paged(RangeRequest request) {
    RangeResponse.Builder all =
        client.range(request.toBuilder().setLimit(1).build()).orThrow().toBuilder();
    while (all.getMore() && all.getKvsCount() != request.getLimit()) {
      ByteString next =
          all.getKvs(all.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1]));
      RangeResponse page =
          client.range(request.toBuilder().setKey(next).setLimit(1).build()).orThrow();
      all.addAllKvs(page.getKvsList()).setMore(page.getMore());
    }
    return all.build();
  }

  @Test
  void cancelledJsonRangeHasNoLastChunk() throws Exception {
    try (Socket socket = connect();
        BufferedReader chunks = post(socket, "kv/range", JSON.print(ALL))) {
      socket.shutdownOutput();
      assertFalse(chunks.lines().anyMatch("0"::equals));
    }
  }

  @Test
  void largeMessageOfAStreamIsOneHttpChunk() throws Exception {
    client.put("line/1", "x".repeat(1_000_000)).orThrow();
    LeaderRequest request =
        LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("line")).build();
    String expected = "{\"result\":" + JSON.print(election().leader(request)) + "}";
    try (BufferedReader chunks = post(connect(), "election/observe", JSON.print(request))) {
      assertEquals(Integer.toHexString(expected.length() + 1), chunks.readLine());
      assertTrue(expected.equals(chunks.readLine()));
      assertEquals("", chunks.readLine());
    }
  }

  /** The values for all observers together exceed the cache of responses. */
  @Test
  void observersMissNoValue() {
    String padding = "x".repeat(1_000_000);
    LeaderRequest request =
        LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("vote")).build();
    client.put("vote/1", padding).orThrow();
    List<Iterator<LeaderResponse>> observers =
        Stream.generate(() -> election().observe(request)).limit(16).toList();
    IntFunction<String> next = i -> "" + observers.get(i).next().getKv().getVersion();
    assertEquals(Map.of("1", 16L), OverloadIT.concurrently(16, next));
    List.of(padding, "small", padding).forEach(value -> client.put("vote/1", value).orThrow());
    assertEquals(
        Map.of("234", 16L),
        OverloadIT.concurrently(16, i -> next.apply(i) + next.apply(i) + next.apply(i)));
  }

  private static ElectionGrpc.ElectionBlockingStub election() {
    return ElectionGrpc.newBlockingStub(client.channel()).withDeadlineAfter(TIMEOUT);
  }

  private static Socket connect() throws IOException {
    return new Socket("127.0.0.1", cluster.member(0).spec().clientPort());
  }

  /** Returns the body of the response, in its chunked transfer encoding. */
  private static BufferedReader post(Socket socket, String path, String json) throws IOException {
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    String head = "POST /v3/" + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + json.length();
    socket.getOutputStream().write((head + "\r\n\r\n" + json).getBytes(UTF_8));
    BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    assertEquals("HTTP/1.1 200 OK", in.lines().takeWhile(line -> !line.isEmpty()).toList().get(0));
    return in;
  }
}
