package io.tidemark.server.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests the slow request log of a real member. */
@Timeout(60)
@Tag("slow")
class SlowCallLoggerTest {
  private static final String SECRET = "s3cret";
  private static final String CALL = "request stats";
  private static final String APPLY = "apply request took too long";

  private final Lines lines = new Lines();
  private final Logger log = (Logger) LoggerFactory.getLogger("io.tidemark");
  private Level before;

  @BeforeEach
  void captureLog() {
    before = log.getLevel();
    log.setLevel(Level.WARN);
    lines.start();
    log.addAppender(lines);
  }

  @AfterEach
  void restoreLog() {
    log.detachAppender(lines);
    log.setLevel(before);
  }

  private record Line(String message, Map<String, String> pairs) {
    String field(String name) {
      return pairs.getOrDefault(name, "");
    }
  }

  private static final class Lines extends AppenderBase<ILoggingEvent> {
    final BlockingQueue<Line> all = new LinkedBlockingQueue<>();

    @Override
    protected void append(ILoggingEvent event) {
      assertEquals(Level.WARN, event.getLevel());
      all.add(
          new Line(
              event.getFormattedMessage(),
              event.getKeyValuePairs() == null
                  ? Map.of()
                  : event.getKeyValuePairs().stream()
                      .collect(Collectors.toMap(p -> p.key, p -> String.valueOf(p.value)))));
    }

    /** Returns the next log line that matches, skipping the others. */
    Line next(Predicate<Line> filter) throws InterruptedException {
      while (true) {
        Line line = all.poll(20, TimeUnit.SECONDS);
        assertNotNull(line, "no matching log line within 20 s");
        assertFalse(line.toString().contains(SECRET), line.toString());
        if (filter.test(line)) {
          return line;
        }
      }
    }
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Predicate<Line> of(String message, String request) {
    return line -> line.message.equals(message) && request.equals(line.field("request"));
  }

  private static Predicate<Line> callOf(String method) {
    return line -> line.message.equals(CALL) && ("/" + method).equals(line.field("response type"));
  }

  @Test
  void logsSlowRequestsWithStageAndWithoutSecrets(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server =
        SingleMemberCluster.start(
            data, "--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns")) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
      kv.put(PutRequest.newBuilder().setKey(bytes("k")).setValue(bytes(SECRET)).build());
      Line applied = lines.next(of(APPLY, "put key:\"k\" value_size:6"));
      assertTrue(applied.field("took").matches("[0-9]+\\.[0-9]{3}ms"), applied.toString());
      assertEquals("0.000ms", applied.field("expected-duration"));
      Line put = lines.next(callOf("etcdserverpb.KV/Put"));
      assertEquals("key:\"k\" value_size:6", put.field("request"));
      assertEquals("OK", put.field("status"));
      assertTrue(put.field("remote").startsWith("/127.0.0.1:"), put.toString());
      List<String> stages = List.of("handling", "queue", "commit", "apply", "reply");
      assertTrue(stages.contains(put.field("longest stage")), put.toString());

      kv.range(RangeRequest.newBuilder().setKey(bytes("k")).build());
      Line read = lines.next(of(APPLY, "key:\"k\""));
      assertEquals("read-only range ", read.field("prefix"));
      Line range = lines.next(callOf("etcdserverpb.KV/Range"));
      stages = List.of("handling", "barrier", "thread", "read", "reply");
      assertTrue(stages.contains(range.field("longest stage")), range.toString());

      ByteString large = ByteString.copyFrom(new byte[100_000]);
      kv.put(PutRequest.newBuilder().setKey(bytes("l")).setValue(large).build());
      assertEquals(
          "key:\"l\" value_size:100000",
          lines.next(callOf("etcdserverpb.KV/Put")).field("request"));

      AuthGrpc.newBlockingStub(server.channel)
          .userAdd(AuthUserAddRequest.newBuilder().setName("u").setPassword(SECRET).build());
      assertFalse(lines.next(callOf("etcdserverpb.Auth/UserAdd")).pairs.containsKey("request"));
      // At least three entries, and the read.
      assertTrue(server.member.metrics().counter("etcd_server_slow_apply_total").getCount() >= 4);
    }
  }

  /** Lock blocks by design and is not logged. A failed request is logged like a successful one. */
  @Test
  void skipsLocksButLogsRejectedRequests(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server =
        SingleMemberCluster.start(data, "--warning-unary-request-duration=1ns")) {
      LockGrpc.newBlockingStub(server.channel)
          .lock(LockRequest.newBuilder().setName(bytes("lock")).build());
      try {
        var unused = KVGrpc.newBlockingStub(server.channel).put(PutRequest.newBuilder().build());
      } catch (io.grpc.StatusRuntimeException rejection) {
        Line line = lines.next(any -> any.message.equals(CALL));
        assertEquals("/etcdserverpb.KV/Put", line.field("response type"));
        assertEquals("INVALID_ARGUMENT", line.field("status"));
        return;
      }
      throw new AssertionError("put with an empty key was accepted");
    }
  }

  /** Uses very high thresholds, so that the result does not depend on the speed of the machine. */
  @Test
  void doesNotLogFastRequests(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server =
        SingleMemberCluster.start(
            data, "--warning-apply-duration=1m", "--warning-unary-request-duration=1m")) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
      for (int n = 0; n < 100; n++) {
        kv.put(PutRequest.newBuilder().setKey(bytes("k" + n)).build());
      }
      assertEquals(List.of(), List.copyOf(lines.all));
    }
  }
}
