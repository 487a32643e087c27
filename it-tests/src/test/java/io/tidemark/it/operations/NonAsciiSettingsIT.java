package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests non-ASCII arguments and environment variables under {@code env -i}, where the locale is C.
 * Commands are written to a script, because this JVM's own locale may be unable to encode them as
 * arguments.
 */
@Tag("operations")
@RequiresEtcd37
final class NonAsciiSettingsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path home;

  @Test
  void argumentsAndVariablesAreUtf8() throws Exception {
    String client = "http://127.0.0.1:" + PortAllocator.allocate();
    String peer = "http://127.0.0.1:" + PortAllocator.allocate();
    String ctl = "env -i " + Product.script("tidemarkctl") + " --endpoints=" + client;
    String etcdctl = EtcdBinaries.directory().resolve("etcdctl") + " --endpoints=" + client;
    String start =
        """
        exec env -i ETCD_WAL_DIR=wäl %s --name nöde --data-dir dätä \
          --warning-unary-request-duration=1µs --log-outputs=stderr,lög \
          --listen-client-urls %2$s --advertise-client-urls %2$s \
          --listen-peer-urls %3$s --initial-advertise-peer-urls %3$s
        """
            .formatted(Product.script("tidemark"), client, peer);
    try (ExternalCommand.Running member = script(start).start(home.resolve("member.log"))) {
      member.output().awaitLine("ready line", line -> line.contains("ready to serve"), TIMEOUT);
      run("test -d dätä/member && test -d wäl && until grep -q nöde lög; do sleep 0.1; done");
      assertTrue(run(etcdctl + " member list").contains(", nöde, "));
      run(ctl + " put schlüssel wért🌊");
      assertEquals("schlüssel\nwért🌊\n", run(etcdctl + " get schlüssel"));
      assertEquals("ä unset\n", run(ctl + " lock l sh -c 'echo ä ${LC_ALL-unset}'"));

      ExternalCommand.Result binary = script(ctl + " put \"$(printf '\\377')\" v").run(TIMEOUT);
      assertEquals(128, binary.exitCode(), binary::describe);
      assertTrue(binary.err().contains("is not valid UTF-8"), binary::describe);
      member.process().destroyForcibly().waitFor();
    }
  }

  private String run(String commands) throws IOException {
    ExternalCommand.Result result = script(commands).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  private ExternalCommand script(String commands) throws IOException {
    Path file = Files.writeString(Files.createTempFile(home, "commands", ".sh"), commands);
    return ExternalCommand.of("sh", file.toString()).inDirectory(home);
  }
}
