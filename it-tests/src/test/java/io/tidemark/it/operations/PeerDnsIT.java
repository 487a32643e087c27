package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.PreloadedLibrary;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.PowerLossSimulator;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests members whose peer URLs are DNS names that appear, hang and change address, as in a
 * Kubernetes StatefulSet.
 */
@Tag("operations")
class PeerDnsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * Shorter than two TTLs of the JVM's default DNS cache, which are 10 s for failures and 30 s for
   * addresses.
   */
  private static final Duration THREE_LOOKUPS_TIMEOUT = Duration.ofSeconds(15);

  /**
   * Long enough for a leader without a quorum to step down, or for a follower without heartbeats to
   * start an election.
   */
  private static final Duration THREE_ELECTION_TIMEOUTS = Duration.ofSeconds(3);

  private static final Duration DNS_CACHE_TTL = Duration.ofSeconds(1);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final List<Integer> peerPorts = PortAllocator.allocate(3);
  private final List<Integer> clientPorts = PortAllocator.allocate(3);
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<MemberClient> clients = new ArrayList<>();

  @Test
  void followsDnsChangesAndSurvivesHangingLookup() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd doesn't resolve through libc");
    assumeTrue(PowerLossSimulator.isAvailable(), "no C compiler for the preloaded resolver");
    PreloadedLibrary.compile(PeerDnsIT.class, "fakedns", directory);
    for (int i = 0; i < 3; i++) {
      members.add(
          clustersExtension.register(new MemberProcess(Product.TIDEMARK, spec(i, "127.0.0.1"))));
      clients.add(clustersExtension.register(MemberClient.connect(clientPorts.get(i))));
    }

    // The name of m2 doesn't exist yet.
    setDnsRecord(0, "127.0.0.1");
    setDnsRecord(1, "127.0.0.1");
    members.get(0).start();
    members.get(1).start();
    awaitServing(0);
    awaitServing(1);
    awaitThreeLookups(2);
    setDnsRecord(2, "127.0.0.1");
    members.get(2).start();
    awaitServing(2);

    // Kill m2, and make DNS lookups of its name hang.
    StatusResponse before = clients.get(0).status().orThrow();
    Files.createFile(directory.resolve("m2.test.hang"));
    members.get(2).kill();
    Await.until(
        "a lookup that hangs", TIMEOUT, () -> Files.exists(directory.resolve("m2.test.blocked")));
    long end = System.nanoTime() + THREE_ELECTION_TIMEOUTS.toNanos();
    for (int n = 0; System.nanoTime() - end < 0; n++) {
      clients.get(n % 2).put("key", "v" + n).orThrow();
      assertEquals(
          "v" + n, clients.get(1 - n % 2).get("key").orThrow().getKvs(0).getValue().toStringUtf8());
    }
    assertEquals(before.getRaftTerm(), clients.get(0).status().orThrow().getRaftTerm());

    // Meanwhile, the other follower changes address. Nothing listens on the first of its new
    // addresses.
    int moved = before.getLeader() == before.getHeader().getMemberId() ? 1 : 0;
    members.get(moved).kill();
    awaitThreeLookups(moved);
    setDnsRecord(moved, "127.0.0.2 ::1 127.0.0.3");
    members.get(moved).setSpec(spec(moved, "127.0.0.3"));
    members.get(moved).start();
    awaitServing(moved);
    awaitServing(1 - moved);

    // The follower notices that the leader has exited, although it cannot look up its name.
    StatusResponse status = clients.get(0).status().orThrow();
    int leader = status.getLeader() == status.getHeader().getMemberId() ? 0 : 1;
    Files.createFile(directory.resolve("m" + leader + ".test.hang"));
    long expired = System.nanoTime() + DNS_CACHE_TTL.toNanos();
    while (System.nanoTime() - expired < 0) {
      clients.get(leader).put("key", "v").orThrow();
    }
    members.get(leader).kill();
    members
        .get(1 - leader)
        .output()
        .awaitLine("the leader's exit", line -> line.contains("refuses new ones"), TIMEOUT);
  }

  private MemberSpec spec(int member, String listenAddress) {
    return new MemberSpec(
        "m" + member,
        clientPorts.get(member),
        peerPorts.get(member),
        "http",
        directory,
        IntStream.range(0, 3)
            .mapToObj(i -> "m" + i + "=" + peerUrl(i))
            .collect(Collectors.joining(",")),
        List.of(
            "--initial-advertise-peer-urls=" + peerUrl(member),
            "--listen-peer-urls=http://" + listenAddress + ":" + peerPorts.get(member)),
        Map.of(
            "LD_PRELOAD", directory.resolve("fakedns.so").toString(),
            "FAKE_DNS", directory.toString()));
  }

  private String peerUrl(int member) {
    return "http://m" + member + ".test:" + peerPorts.get(member);
  }

  private void setDnsRecord(int member, String addresses) throws IOException {
    Files.writeString(directory.resolve("m" + member + ".test"), addresses);
  }

  private void awaitServing(int member) {
    members.get(member).awaitReadyLine(TIMEOUT);
    MemberClient client = clients.get(member);
    client.resetConnectBackoff();
    Await.until("a put through m" + member, TIMEOUT, () -> client.put("health", "").isSuccess());
  }

  /**
   * Waits for three lookups of the member's name, which shows that its peers do not cache the
   * result for long.
   */
  private void awaitThreeLookups(int member) {
    Path lookups = directory.resolve("m" + member + ".test.lookups");
    long before = lookups.toFile().length();
    Await.until(
        "lookups of m" + member,
        THREE_LOOKUPS_TIMEOUT,
        () -> lookups.toFile().length() >= before + 3);
  }
}
