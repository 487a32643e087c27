package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two members and a client that have only link-local addresses, in a network namespace. */
@Tag("operations")
final class LinkLocalIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String NETWORK =
      """
      PATH=$PATH:/usr/sbin
      ip link set lo up
      for i in 0 1; do ip addr add fe80::a$i/64 dev lo nodad; done
      """;
  private static final String CLUSTER =
      """
      url() { echo "http://[fe80::a$1%25lo]:$2"; }
      for i in 0 1; do
        "$1" --name m$i --data-dir "$3/m$i" --initial-cluster "m0=$(url 0 2380),m1=$(url 1 2380)" \\
          --listen-peer-urls "$(url $i 2380)" --initial-advertise-peer-urls "$(url $i 2380)" \\
          --listen-client-urls "$(url $i 2379)" --advertise-client-urls "$(url $i 2379)" >&2 &
      done
      until "$2" --endpoints "$(url 0 2379)" put key value >&2; do sleep 0.2; done
      "$2" --endpoints "$(url 1 2379)" --command-timeout 30s --dial-timeout 30s get key
      """;

  @Test
  void zoneOfAnAddressNamesTheInterface(@TempDir Path directory) {
    assumeTrue(inNamespace(NETWORK).run(TIMEOUT).exitCode() == 0, "needs namespaces and IPv6");
    Result result =
        inNamespace(NETWORK + CLUSTER)
            .withArgs(
                Product.script("tidemark").toString(),
                Product.script("tidemarkctl").toString(),
                directory.toString())
            .run(TIMEOUT);
    assertEquals("key\nvalue\n", result.out(), result::describe);
  }

  /** The members end with the PID namespace. */
  private static ExternalCommand inNamespace(String script) {
    return ExternalCommand.of("unshare", "--map-root-user", "--net", "--pid", "--kill-child")
        .withArgs("--mount-proc", "bash", "-ec", script, "bash");
  }
}
