package io.tidemark.it.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.CodeBlock;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * Follows the operations pages and the migration guide on five machines that run systemd and have
 * the Debian package installed. In an {@code sh} block of these pages, a comment such as {@code #
 * On m1 and m2} names the machines that run the commands below it. The test itself only copies
 * files where a page says so, starts and stops etcd, and makes members fail.
 */
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class OperationsPagesIT {
  private static final String CLUSTERING = "operations/clustering.md";
  private static final String SECURITY = "operations/security.md";
  private static final String BACKUP = "operations/continuous-backup.md";
  private static final String RECOVERY = "operations/disaster-recovery.md";
  private static final String MEMBERSHIP = "operations/membership.md";
  private static final String CONSOLE = "guides/console.md";
  private static final String MIGRATION = "guides/migrating-from-etcd.md";
  private static final List<String> MEMBERS = List.of("m1", "m2", "m3");
  private static final Pattern MACHINE = Pattern.compile("\\b(admin|m\\d)\\b");

  /** Defines a function that posts to m1 with the browser's certificate. */
  private static final String BROWSER =
      """
      password=$(cat clients/operator.password)
      browser() {
        curl -fs --cacert shared/client-ca.crt --cert-type P12 --cert "clients/browser.p12:$password" \\
          "https://10.0.1.11:2379/$1" -d "${@:2}"
      }
      """;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final Map<String, OperatorShell> shells = new HashMap<>();
  private final List<CodeBlock> notRun = new ArrayList<>();

  @BeforeEach
  void createMachines() throws IOException {
    VirtualNetwork network = clustersExtension.register(new VirtualNetwork(directory));
    Files.createDirectories(directory.resolve("mnt/backup"));
    Files.copy(Commands.debianPackage(), directory.resolve("tidemark.deb"));
    for (String name : List.of("admin", "m1", "m2", "m3", "m4")) {
      VirtualNetwork.Host host = network.addHost(name);
      String address = "10.0.1." + (10 + shells.size()) + "/24";
      Commands.run(host.command("ip", "address", "add", address, "dev", "eth0"));
      SystemdMachine machine =
          clustersExtension.register(new SystemdMachine(network, host, directory));
      shells.put(name, new OperatorShell(network, machine));
      shell(name).run("dpkg --install ../tidemark.deb\n");
    }
  }

  @Test
  void secureRestoreAndRepairACluster() throws IOException {
    for (String page : List.of(CLUSTERING, SECURITY, BACKUP, RECOVERY, MEMBERSHIP, CONSOLE)) {
      notRun.addAll(CodeBlock.parse(read(page)));
    }
    startCluster();
    assertEmptyMajorityFormsNoCluster();
    restoreToAPointInTime();
    replaceADeadMember();
    recoverFromQuorumLoss();
    assertEquals(List.of(), notRun);
  }

  @Test
  @RequiresEtcd37
  void migrateASecuredEtcdClusterAndBack() throws IOException {
    notRun.addAll(CodeBlock.parse(read(MIGRATION)));
    Path etcd = Files.createDirectory(directory.resolve("etcd"));
    for (String program : List.of("etcd", "etcdctl", "etcdutl")) {
      Files.copy(EtcdBinaries.directory().resolve(program), etcd.resolve(program));
    }
    for (OperatorShell shell : shells.values()) {
      shell.run("PATH=" + SystemdMachine.SHARED + "/etcd:$PATH\n");
    }
    follow(SECURITY, "Create the certificates");
    copyCertificates("m1", "m2", "m3");
    follow(CLUSTERING, "Configure the members");
    onMembers(
        """
        mkdir -p /etc/etcd/pki
        mv /etc/tidemark/pki/* /etc/etcd/pki
        sed s/tidemark/etcd/ /etc/default/tidemark >/etc/default/etcd
        : >/etc/default/tidemark
        """);
    startEtcd();
    run(section(CLUSTERING, "Check the cluster").get(0));
    follow(SECURITY, "Enable authentication", "Give an application access");
    follow(SECURITY, "Log in with a password");
    shell("admin")
        .run("tidemarkctl put leased 1 --lease $(tidemarkctl lease grant 3600 | cut -d' ' -f2)\n");
    String before = describeData();

    List<CodeBlock> blocks = section(MIGRATION, "With a snapshot");
    run(blocks.get(0));
    onMembers("kill $! && { wait $! || true; }; cp ../admin/etcd.db .\n");
    run(blocks.subList(1, blocks.size()));
    assertEquals(before, describeData());
    shell("admin").run("tidemarkctl put written on-tidemark\n");
    before = describeData();

    blocks = section(MIGRATION, "Back to etcd");
    run(blocks.get(0));
    onMembers("cp ../admin/tidemark.db .\n");
    run(blocks.subList(1, blocks.size()));
    startEtcd();
    assertEquals(before, describeData());
    assertEquals(List.of(), notRun);
  }

  private void startEtcd() throws IOException {
    onMembers("(set -a; . /etc/default/etcd; exec etcd) >>etcd.log 2>&1 &\n");
  }

  /** Returns the keys with their revisions and leases, the users, and what one user can do. */
  private String describeData() throws IOException {
    return shell("admin")
        .run(
            """
            until tidemarkctl endpoint health >/dev/null 2>&1; do sleep 1; done
            tidemarkctl get '' --prefix -w json | sed -E 's/"(cluster_id|member_id|raft_term)":[0-9]+//g'
            tidemarkctl lease list
            tidemarkctl user list
            tidemarkctl role get app
            alice='tidemarkctl --user alice --password-file clients/alice.password'
            $alice get /app/color
            { $alice get greeting 2>&1 || true; } | grep -o 'permission denied'
            """);
  }

  private void onMembers(String script) throws IOException {
    for (String member : MEMBERS) {
      shell(member).run(script);
    }
  }

  /** Starts two members without their volumes while the third is down, and then with them. */
  private void assertEmptyMajorityFormsNoCluster() throws IOException {
    onMembers("systemctl stop tidemark\n");
    for (String member : List.of("m2", "m3")) {
      shell(member)
          .run("mv /var/lib/tidemark/{data,volume}; systemctl start --no-block tidemark\n");
    }
    for (String member : List.of("m2", "m3")) {
      awaitLog(member, "cannot fetch cluster info");
      shell(member)
          .run(
              "systemctl stop tidemark; rm -rf /var/lib/tidemark/data; mv /var/lib/tidemark/{volume,data}\n");
    }
    onMembers("systemctl start --no-block tidemark\n");
    shell("admin").run("until tidemarkctl endpoint health; do sleep 1; done\n");
  }

  private void startCluster() throws IOException {
    follow(SECURITY, "Create the certificates");
    copyCertificates("m1", "m2", "m3");
    follow(SECURITY, "Copy the files to the members");
    follow(CLUSTERING, "Configure the members", "Start the members", "Check the cluster");
    assertEquals("tidemark tidemark\n", shell("m1").run("ps -C tidemark -o user=,comm=\n"));
    follow(SECURITY, "Enable authentication", "Give an application access");
    follow(SECURITY, "Log in with a password");
    followAndDistribute(SECURITY, "Use JSON Web Tokens");
    assertEquals(
        "blue\n",
        shell("admin")
            .run(
                "tidemarkctl --user alice --password-file clients/alice.password"
                    + " get /app/color --print-value-only\n"));

    follow(CONSOLE, "Open it on a secured cluster");
    assertEquals(
        "3\n",
        shell("admin")
            .run(
                BROWSER
                    + """
                    login=$(printf '{"name":"operator","password":"%s"}' "$password")
                    token=$(browser v3/auth/authenticate "$login" | sed 's/.*"token":"//; s/".*//')
                    browser console/api/members '{}' -H "Authorization: $token" | grep -o '"term"' | wc -l
                    """));

    followAndDistribute(SECURITY, "Renew certificates");
    awaitLog("m1", "reloaded TLS certificates");
    followAndDistribute(SECURITY, "Revoke a certificate");
    awaitLog("m1", "rejected connection on client endpoint.*revoked");
    String metrics =
        shell("m1").run("curl -s http://127.0.0.1:2381/metrics | grep ^tidemark_tls\n");
    for (String series :
        List.of(
            "handshake_failures_total\\{listener=\"client\"} [1-9]",
            "remaining_seconds\\{file=\"/etc/tidemark/pki/server.crt\",listener=\"client\"} 315\\d{5}\n",
            "remaining_seconds\\{file=\"/etc/tidemark/pki/peer-ca.crt\",listener=\"peer\"} 315\\d{6}\n")) {
      assertTrue(Pattern.compile(series).matcher(metrics).find(), series);
    }
  }

  private void awaitLog(String member, String pattern) throws IOException {
    shell(member)
        .run("until journalctl -u tidemark -o cat | grep '" + pattern + "'; do sleep 1; done\n");
  }

  private void kill(String member) throws IOException {
    shell(member)
        .run("systemctl kill --signal=KILL tidemark || true; systemctl disable --now tidemark\n");
  }

  private void restoreToAPointInTime() throws IOException {
    followAndDistribute(BACKUP, "Turn it on");
    follow(BACKUP, "Check it", "Restore to a point in time");
    assertEquals("", shell("admin").run("tidemarkctl get /app/color\n"));
    copy("m1", "backup.db", "m2");
    copy("m1", "backup.db", "m3");
    follow(RECOVERY, "Restore a backup");
    assertEquals("alice\noperator\nroot\nweb\n", shell("admin").run("tidemarkctl user list\n"));
  }

  private void replaceADeadMember() throws IOException {
    kill("m3");
    follow(MEMBERSHIP, "Replace a dead member");
    addM4();
    follow(MEMBERSHIP, "Change a member's peer URL");
    kill("m2"); // m4 must now vote
    shell("admin").run("until tidemarkctl put voter m4; do sleep 1; done\n");
  }

  private void recoverFromQuorumLoss() throws IOException {
    kill("m4");
    kill("m1"); // the power fails, and only m1 returns
    shell("m1").run("systemctl enable --now --no-block tidemark\n");
    String outline =
        shell("admin").run(BROWSER + "until browser console/api/members '{}'; do sleep 1; done\n");
    assertTrue(
        outline.contains("\"name\":\"m2\"}}") && outline.contains("\"name\":\"m4\"}}"), outline);

    follow(RECOVERY, "Choose the survivor", "Force a single-member cluster");
    assertEquals(
        "m1\nm4\n",
        shell("admin")
            .run(
                "tidemarkctl member list | cut -d, -f3 | tr -d ' '\n"
                    + "tidemarkctl get voter --print-value-only\n"));
    assertEquals("", shell("m1").run("find /var/lib/tidemark/data ! -user tidemark\n"));

    List<CodeBlock> blocks = section(MEMBERSHIP, "Add a machine again");
    run(blocks.get(0));
    copy("admin", "join.env", "m2");
    run(blocks.get(1));
    assertEquals(
        "m4\n",
        shell("admin")
            .run("tidemarkctl --endpoints=https://10.0.1.12:2379 get voter --print-value-only\n"));
  }

  private void addM4() throws IOException {
    List<CodeBlock> blocks = section(MEMBERSHIP, "Add a member");
    run(blocks.get(0));
    copyCertificates("m4");
    copy("admin", "join.env", "m4");
    shell("m1")
        .run(
            "tar -c -C / etc/default/tidemark etc/systemd/system/tidemark.service.d >../m4/m1.tar\n");
    shell("m4").run("tar -x -C / <m1.tar\n");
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
      shell(member).run("cp ../admin/shared/* ../admin/" + member + "/* /etc/tidemark/pki\n");
    }
  }

  private void copy(String from, String file, String to) throws IOException {
    shell(from).run("cp " + file + " ../" + to + "\n");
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
