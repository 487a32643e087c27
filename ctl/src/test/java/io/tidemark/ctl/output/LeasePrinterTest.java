package io.tidemark.ctl.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Checks that lease responses are printed as etcdctl prints them. */
class LeasePrinterTest {
  private static final ResponseHeader HEADER =
      ResponseHeader.newBuilder()
          .setClusterId(6964728607212473779L)
          .setMemberId(-8760869997219646829L)
          .setRevision(3)
          .setRaftTerm(2)
          .build();
  private static final String JSON =
      "{\"header\":{\"cluster_id\":6964728607212473779,\"member_id\":9685874076489904787,"
          + "\"revision\":3,\"raft_term\":2}";

  private static void assertPrints(String simple, String json, Consumer<Printer> action) {
    assertEquals(
        simple, printed(out -> new SimplePrinter(out, SimplePrinter.Content.ALL, false), action));
    assertEquals(json, printed(out -> new JsonPrinter(out, false), action));
  }

  private static String printed(Function<TextOutput, Printer> format, Consumer<Printer> action) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    action.accept(
        format.apply(new TextOutput(new PrintStream(bytes, true, StandardCharsets.UTF_8), false)));
    return bytes.toString(StandardCharsets.UTF_8);
  }

  @Test
  void grant() {
    LeaseGrantResponse response =
        LeaseGrantResponse.newBuilder().setHeader(HEADER).setID(-5).setTTL(30).build();
    assertPrints(
        "lease fffffffffffffffb granted with TTL(30s)\n",
        JSON + ",\"ID\":-5,\"TTL\":30}\n",
        printer -> printer.grant(response));
  }

  @Test
  void revoke() {
    LeaseRevokeResponse response = LeaseRevokeResponse.newBuilder().setHeader(HEADER).build();
    assertPrints(
        "lease 00000000000003e7 revoked\n", JSON + "}\n", printer -> printer.revoke(999, response));
  }

  @Test
  void timeToLive() {
    LeaseTimeToLiveResponse response =
        LeaseTimeToLiveResponse.newBuilder()
            .setHeader(HEADER)
            .setID(999)
            .setTTL(29)
            .setGrantedTTL(30)
            .addKeys(ByteString.copyFromUtf8("fob"))
            .addKeys(ByteString.copyFromUtf8("foo"))
            .build();
    assertPrints(
        "lease 00000000000003e7 granted with TTL(30s), remaining(29s), attached keys([fob foo])\n",
        JSON + ",\"ID\":999,\"TTL\":29,\"grantedTTL\":30,\"keys\":[\"Zm9i\",\"Zm9v\"]}\n",
        printer -> printer.timeToLive(response, true));
    LeaseTimeToLiveResponse expired =
        LeaseTimeToLiveResponse.newBuilder().setHeader(HEADER).setID(999).setTTL(-1).build();
    assertPrints(
        "lease 00000000000003e7 already expired\n",
        JSON + ",\"ID\":999,\"TTL\":-1}\n",
        printer -> printer.timeToLive(expired, true));
  }

  @Test
  void list() {
    LeaseLeasesResponse response =
        LeaseLeasesResponse.newBuilder()
            .setHeader(HEADER)
            .addLeases(LeaseStatus.newBuilder().setID(1))
            .addLeases(LeaseStatus.newBuilder().setID(2))
            .build();
    assertPrints(
        "found 2 leases\n0000000000000001\n0000000000000002\n",
        JSON + ",\"leases\":[{\"ID\":1},{\"ID\":2}]}\n",
        printer -> printer.leases(response));
  }

  @Test
  void keepAlive() {
    LeaseKeepAliveResponse response =
        LeaseKeepAliveResponse.newBuilder().setHeader(HEADER).setID(999).setTTL(30).build();
    assertPrints(
        "lease 00000000000003e7 keepalived with TTL(30)\n",
        JSON + ",\"ID\":999,\"TTL\":30}\n",
        printer -> printer.keepAlive(response));
  }
}
