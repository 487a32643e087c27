package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests what systemd expects of a member, and the Debian package. {@link OperationsPagesIT} runs
 * both under systemd.
 */
@Tag("operations")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class SystemdIT {
  private static final String RECEIVER =
      """
      import socket, sys
      s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
      s.bind(sys.argv[1].replace("@", "\\0"))
      print("listening", flush=True)
      print(s.recv(100).decode(), flush=True)
      """;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @ParameterizedTest(name = "socket prefix \"{0}\"")
  @ValueSource(strings = {"", "@"})
  void memberNotifiesWhenReady(String prefix) {
    String socket = prefix + directory.resolve("notify");
    Running systemd =
        clustersExtension.register(
            ExternalCommand.of("/usr/bin/python3", "-c", RECEIVER, socket)
                .start(directory.resolve("log")));
    systemd.output().awaitLine("the socket", "listening"::equals, Commands.TIMEOUT);
    clustersExtension.register(
        ClusterSpec.of(1).start(spec -> spec.withEnvironment(Map.of("NOTIFY_SOCKET", socket))));
    systemd.output().awaitLine("the notification", "READY=1"::equals, Commands.TIMEOUT);
  }

  @Test
  @Tag("long")
  void packageInstallsAValidAndHardenedUnit() throws IOException {
    assumeTrue(
        Files.exists(Path.of("/usr/bin/systemd-analyze")), "needs the Debian package systemd");
    assumeTrue(System.getProperty("user.name").equals("root"), "installing the package needs root");
    Path deb = Commands.debianPackage();
    Files.createDirectories(directory.resolve("var/lib/dpkg"));
    ExternalCommand dpkg =
        ExternalCommand.of(
            "dpkg",
            "--root=" + directory,
            "--log=/dev/null",
            "--force-depends",
            "--force-script-chrootless");
    run(dpkg.withArgs("--install", deb.toString()));
    assertTrue(Files.readString(directory.resolve("etc/passwd")).startsWith("tidemark:"));
    Path completion = directory.resolve("usr/share/bash-completion/completions/tidemarkctl");
    assertTrue(Files.readString(completion).contains("complete -F _complete_tidemarkctl"));

    ExternalCommand analyze = ExternalCommand.of("systemd-analyze", "--root=" + directory);
    // The unit depends on the targets of the system.
    run(
        ExternalCommand.of(
            "sh",
            "-c",
            "cp /lib/systemd/system/*.target \"$0\"",
            directory + "/usr/lib/systemd/system"));
    assertEquals(
        new Result(0, "", ""),
        analyze.withArgs("verify", "tidemark.service").run(Commands.TIMEOUT));
    run(analyze.withArgs("security", "--offline=true", "--threshold=20", "tidemark.service"));
    String version =
        run(
            ExternalCommand.of(directory + "/opt/tidemark/bin/tidemarkctl", "version")
                .env(Map.of("TIDEMARK_JAVA_HOME", "", "JAVA_HOME", "/none")));
    assertTrue(version.contains(TidemarkVersion.TIDEMARK), version);

    run(dpkg.withArgs("--purge", "tidemark"));
    assertFalse(Files.exists(directory.resolve("opt/tidemark")));
  }
}
