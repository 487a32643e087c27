package io.tidemark.it.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.CodeBlock;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the operations pages on five machines in namespaces, with the installation alone. In an
 * {@code sh} block of these pages, a comment such as {@code # On m1 and m2} names the machines that
 * run the commands below it. The test itself only copies files where a page says so, and kills
 * members.
 */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class OperationsPagesIT {
  private static final String CLUSTERING = "operations/clustering.md";
  private static final String SECURITY = "operations/security.md";
  private static final String BACKUP = "operations/continuous-backup.md";
  private static final String RECOVERY = "operations/disaster-recovery.md";
  private static final String MEMBERSHIP = "operations/membership.md";
  private static final Pattern MACHINE = Pattern.compile("\\b(admin|m\\d)\\b");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final Map<String, OperatorShell> shells = new HashMap<>();
  private final List<CodeBlock> notRun = new ArrayList<>();

  @BeforeEach
  void createMachines() throws IOException {
    VirtualNetwork network = clustersExtension.register(new VirtualNetwork(directory));
    Path shared = Files.createDirectories(directory.resolve("mnt/backup")).resolve("..");
    for (String name : List.of("admin", "m1", "m2", "m3", "m4")) {
      VirtualNetwork.Host host = network.addHost(name);
      String address = "10.0.1." + (10 + shells.size()) + "/24";
      Commands.run(host.command("ip", "address", "add", address, "dev", "eth0"));
      Commands.run(host.command("mount", "--bind", shared.toString(), "/mnt"));
      Path home = Files.createDirectory(directory.resolve(name));
      shells.put(name, clustersExtension.register(new OperatorShell(network, host, home)));
    }
    for (String page : List.of(CLUSTERING, SECURITY, BACKUP, RECOVERY, MEMBERSHIP)) {
      notRun.addAll(CodeBlock.parse(read(page)));
    }
  }

  @Test
  void secureRestoreAndRepairACluster() throws IOException {
    startCluster();
    restoreToAPointInTime();
    replaceADeadMember();
    recoverFromQuorumLoss();
    assertEquals(List.of(), notRun);
  }

  private void startCluster() throws IOException {
    follow(SECURITY, "Create the certificates");
    copyCertificates("m1", "m2", "m3");
    follow(CLUSTERING, "Configure the members", "Start the members", "Check the cluster");
    follow(SECURITY, "Enable authentication", "Give an application access");
    follow(SECURITY, "Log in with a password");
    followAndDistribute(SECURITY, "Use JSON Web Tokens");
    assertEquals(
        "blue\n",
        shell("admin")
            .run(
                "tidemarkctl --user alice --password-file clients/alice.password"
                    + " get /app/color --print-value-only\n"));

    followAndDistribute(SECURITY, "Renew certificates");
    shell("m1").run("until grep 'reloaded TLS certificates' tidemark.log; do sleep 1; done\n");
    followAndDistribute(SECURITY, "Revoke a certificate");
    shell("m1").run("grep 'rejected connection on client endpoint.*revoked' tidemark.log\n");
  }

  private void restoreToAPointInTime() throws IOException {
    followAndDistribute(BACKUP, "Turn it on");
    follow(BACKUP, "Check it", "Restore to a point in time");
    assertEquals("", shell("admin").run("tidemarkctl get /app/color\n"));
    copy("m1", "backup.db", "m2");
    copy("m1", "backup.db", "m3");
    follow(RECOVERY, "Restore a backup");
    assertEquals("alice\nroot\nweb\n", shell("admin").run("tidemarkctl user list\n"));
  }

  private void replaceADeadMember() throws IOException {
    shell("m3").killMember();
    follow(MEMBERSHIP, "Replace a dead member");
    addM4();
    follow(MEMBERSHIP, "Change a member's peer URL");
    shell("m2").killMember(); // m4 must now vote
    shell("admin").run("until tidemarkctl put voter m4; do sleep 1; done\n");
  }

  private void recoverFromQuorumLoss() throws IOException {
    shell("m4").killMember();
    follow(RECOVERY, "Choose the survivor", "Force a single-member cluster");
    assertEquals(
        "m1\nm4\n",
        shell("admin")
            .run(
                "tidemarkctl member list | cut -d, -f3 | tr -d ' '\n"
                    + "tidemarkctl get voter --print-value-only\n"));
  }

  private void addM4() throws IOException {
    List<CodeBlock> blocks = section(MEMBERSHIP, "Add a member");
    run(blocks.get(0));
    copyCertificates("m4");
    copy("admin", "join.env", "m4");
    for (String file : List.of("tidemark.env", "start", "stop")) {
      copy("m1", file, "m4");
    }
    run(blocks.subList(1, blocks.size()));
  }

  private void follow(String page, String... headings) throws IOException {
    for (String heading : headings) {
      run(section(page, heading));
    }
  }

  /** Follows a section whose first block creates files that the members need. */
  private void followAndDistribute(String page, String heading) throws IOException {
    List<CodeBlock> blocks = section(page, heading);
    run(blocks.get(0));
    copyCertificates("m1", "m2", "m3");
    run(blocks.subList(1, blocks.size()));
  }

  private void run(List<CodeBlock> blocks) throws IOException {
    for (CodeBlock block : blocks) {
      run(block);
    }
  }

  private void run(CodeBlock block) throws IOException {
    StringBuilder output = new StringBuilder();
    for (String part : block.script().split("(?m)(?=^# On )", -1)) {
      assertTrue(part.startsWith("# On "), () -> "no machine is named for " + part);
      for (var machine :
          MACHINE.matcher(part.substring(0, part.indexOf('\n'))).results().toList()) {
        output.append(shell(machine.group()).run(part));
      }
    }
    block.assertPrintedIn(output.toString());
    notRun.remove(block);
  }

  private void copyCertificates(String... members) throws IOException {
    for (String member : members) {
      shell("admin")
          .run("mkdir -p ../%1$s/pki; cp shared/* %1$s/* ../%1$s/pki\n".formatted(member));
    }
  }

  private void copy(String from, String file, String to) throws IOException {
    Files.copy(
        shell(from).directory().resolve(file),
        shell(to).directory().resolve(file),
        StandardCopyOption.COPY_ATTRIBUTES);
  }

  private OperatorShell shell(String machine) {
    return Objects.requireNonNull(shells.get(machine), machine);
  }

  /** Returns the blocks between a heading and the next one of any level. */
  private static List<CodeBlock> section(String page, String heading) throws IOException {
    List<CodeBlock> blocks =
        Arrays.stream(read(page).split("(?m)^##+ ", -1))
            .filter(section -> section.startsWith(heading + "\n"))
            .flatMap(section -> CodeBlock.parse(section).stream())
            .toList();
    assertFalse(blocks.isEmpty(), page + " has no commands under " + heading);
    return blocks;
  }

  private static String read(String page) throws IOException {
    return Files.readString(Product.repositoryRoot().resolve("docs").resolve(page));
  }
}
