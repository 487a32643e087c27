package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.run;
import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --discovery-srv} against dnsmasq, with the Java runtime of the image. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class SrvDiscoveryIT {
  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final Map<String, Container> containers = new TreeMap<>();
  private VirtualNetwork network;

  @BeforeEach
  void createHosts() throws IOException {
    network =
        clustersExtension.register(
            new VirtualNetwork(
                directory,
                "--srv-host=_etcd-client._tcp.example.test,localhost,2379",
                "--srv-host=_etcd-server-a._tcp.example.test,n1.example.test,2380",
                "--srv-host=_etcd-server-a._tcp.example.test,n2.example.test,2380",
                "--srv-host=_etcd-server-a._tcp.example.test,n3.example.test,2380",
                "--srv-host=_etcd-server-ssl-foreign._tcp.example.test,n1.notexample.test,2380",
                "--srv-host=_etcd-server-ssl-tls._tcp.example.test,n1.example.test,2380"));
    for (String name : List.of("n1", "n2", "n3")) {
      VirtualNetwork.Host host = network.addHost(name + ".example.test");
      containers.put(
          name,
          new Container(ContainerImage.get(), host, 0)
              .mount(Container.volume(directory.resolve(name)), "/var/lib/etcd", true)
              .env("ETCD_NAME", name)
              .env("ETCD_DATA_DIR", "/var/lib/etcd")
              .env("ETCD_LISTEN_PEER_URLS", "http://0.0.0.0:2380")
              .env("ETCD_INITIAL_ADVERTISE_PEER_URLS", "http://" + host.address() + ":2380"));
    }
  }

  @Test
  void membersBootstrapFromTheRecords() {
    List<Running> members = new ArrayList<>();
    containers.forEach((name, container) ->
        members.add(
            network.start(
                name,
                container.command(
                    "etcd", "--discovery-srv=example.test", "--discovery-srv-name=a"))));
    for (Running member : members) {
      member
          .output()
          .awaitLine("the ready message", line -> line.contains(READY_LINE), Commands.TIMEOUT);
    }
    assertEquals(
        List.of(
            "n1 http://n1.example.test:2380",
            "n2 http://n2.example.test:2380",
            "n3 http://n3.example.test:2380"),
        run(first().command("etcdctl", "member", "list"))
            .lines()
            .map(line -> line.split(", ", -1))
            .map(row -> row[2] + " " + row[3])
            .sorted()
            .toList());
    String health = run(first().command("tidemarkctl", "-d", "example.test", "endpoint", "health"));
    assertTrue(health.startsWith("http://localhost:2379 is healthy"), health);
  }

  @Test
  void unusableRecordsFailTheStartAndLeaveNoState() {
    Map.of(
            List.of("--discovery-srv=example.test"),
            "cannot find local etcd member \"n1\" in SRV records",
            List.of("--discovery-srv=example.test", "--discovery-srv-name=foreign"),
            "need --peer-trusted-ca-file",
            List.of("--discovery-srv=Example.test.", "--discovery-srv-name=tls"),
            "list [https://n1.example.test:2380], but --initial-advertise-peer-urls",
            List.of(
                "--discovery-srv=example.test",
                "--discovery-srv-name=a",
                "--initial-advertise-peer-urls=https://n1.example.test:2380"),
            "delete those records",
            List.of("--discovery-srv=refused.invalid"),
            "error querying DNS SRV records")
        .forEach((flags, error) -> {
          Result result =
              first().command("etcd").withArgs(flags.toArray(String[]::new)).run(Commands.TIMEOUT);
          assertTrue(result.exitCode() == 1 && result.err().contains(error), result::describe);
          assertFalse(Files.exists(directory.resolve("n1/member")));
        });
  }

  /** The name "tls" has the records of a member with an https peer URL, and no others. */
  @Test
  void aMemberStartsWithACaAndWithoutPlaintextRecords() {
    run(
        ExternalCommand.of("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes")
            .withArgs("-subj", "/CN=n1", "-keyout", "peer.key", "-out", "peer.crt")
            .withArgs("-addext", "subjectAltName=DNS:n1.example.test,DNS:example.test")
            .inDirectory(directory.resolve("n1")));
    ExternalCommand member =
        first()
            .command("etcd", "--discovery-srv=example.test", "--discovery-srv-name=tls")
            .withArgs("--listen-peer-urls=https://0.0.0.0:2380")
            .withArgs("--initial-advertise-peer-urls=https://n1.example.test:2380")
            .withArgs("--peer-cert-file=/var/lib/etcd/peer.crt")
            .withArgs("--peer-key-file=/var/lib/etcd/peer.key")
            .withArgs("--peer-trusted-ca-file=/var/lib/etcd/peer.crt");
    network
        .start("n1", member)
        .output()
        .awaitLine("the ready message", line -> line.contains(READY_LINE), Commands.TIMEOUT);
    assertEquals("OK", run(first().command("etcdctl", "put", "key", "value")).strip());
  }

  private Container first() {
    return Objects.requireNonNull(containers.get("n1"));
  }
}
