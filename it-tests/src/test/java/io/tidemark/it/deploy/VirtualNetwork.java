package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.run;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Hosts in network, mount and UTS namespaces of their own, on a bridge with a DNS server. The
 * network has no route to the machine. Requires root. Confined to one thread; {@link #close} kills
 * every process that was started through it.
 */
final class VirtualNetwork implements AutoCloseable {
  private static final String SUBNET = "10.99.0.";
  private static final String GATEWAY = SUBNET + 1;

  private final Path directory;
  private final Map<String, String> addressByName = new TreeMap<>();
  private final Map<Running, String> processes = new LinkedHashMap<>();
  private final String bridgePid;
  private final long dnsPid;
  private int hosts = 1;

  /**
   * Creates the network, or skips the test if the machine does not allow it.
   *
   * @param directory receives the logs
   * @param dnsFlags further flags of dnsmasq, which is authoritative for {@code .local} and {@code
   *     .test}
   */
  VirtualNetwork(Path directory, String... dnsFlags) throws IOException {
    assumeTrue(
        ExternalCommand.of("unshare", "--net", "--mount", "true").run(Commands.TIMEOUT).exitCode()
            == 0,
        "needs root, to create namespaces and to chroot");
    this.directory = directory;
    Files.writeString(resolvConf(), "nameserver " + GATEWAY + "\n");
    Path hostsFile = Files.writeString(directory.resolve("hosts"), "");
    this.bridgePid = holdNamespaces("bridge");
    // Without a fixed address, a bridge changes it when a host is added or removed.
    shell(
        bridgePid,
        "ip link add br0 address 02:00:00:00:00:01 type bridge; ip addr add %s/24 dev br0; ip link set br0 up"
            .formatted(GATEWAY));
    Running dns =
        start(
            "dns",
            enter(bridgePid)
                .withArgs(
                    "/usr/sbin/dnsmasq",
                    "--no-daemon",
                    "--conf-file=/dev/null",
                    "--no-resolv",
                    "--no-hosts")
                .withArgs("--local=/local/test/", "--domain-needed", "--addn-hosts=" + hostsFile)
                .withArgs(dnsFlags));
    dns.output()
        .awaitLine(
            "the start of dnsmasq", line -> line.contains("read " + hostsFile), Commands.TIMEOUT);
    this.dnsPid = dns.process().pid();
  }

  /**
   * A machine or a pod.
   *
   * @param enter runs its arguments in the host's namespaces
   */
  record Host(String name, String address, ExternalCommand enter, Path resolvConf) {
    ExternalCommand command(String... args) {
      return enter.withArgs(args);
    }
  }

  /** Adds a host with a new address, to which its name resolves from now on. */
  Host addHost(String name) throws IOException {
    String address = SUBNET + ++hosts;
    String pid = holdNamespaces("host");
    shell(
        bridgePid,
        "ip link add v%1$s type veth peer name eth0 netns %2$s; ip link set v%1$s master br0 up"
            .formatted(hosts, pid));
    shell(
        pid,
        ("ip link set lo up; ip link set eth0 up; ip addr add %s/24 dev eth0; ip route add default via %s;"
                + " hostname %s; mount --bind '%s' /etc/resolv.conf")
            .formatted(address, GATEWAY, name.split("\\.", -1)[0], resolvConf()));
    addressByName.put(name, address);
    publishNames();
    return new Host(name, address, enter(pid), resolvConf());
  }

  /** Takes a host off the network and deletes its name, as when a pod is deleted. */
  void removeHost(Host host) throws IOException {
    run(host.command("ip", "link", "delete", "eth0"));
    addressByName.remove(host.name());
    publishNames();
  }

  /** Starts a background process whose output goes to {@code NAME.log}. */
  Running start(String name, ExternalCommand command) {
    Running running = command.start(directory.resolve(name + ".log"));
    processes.put(running, name);
    return running;
  }

  /** Prints the end of the output of every process, which the test report keeps, and kills them. */
  @Override
  public void close() {
    processes.forEach((running, name) -> {
      running.close();
      System.out.println("---- " + name + " ----\n" + running.output().tail());
    });
    processes.keySet().forEach(running -> running.process().onExit().join());
  }

  private Path resolvConf() {
    return directory.resolve("resolv.conf");
  }

  private void publishNames() throws IOException {
    Files.write(
        directory.resolve("hosts"),
        addressByName.entrySet().stream()
            .map(entry -> entry.getValue() + " " + entry.getKey())
            .toList());
    run(ExternalCommand.of("kill", "-HUP", Long.toString(dnsPid)));
  }

  /** Returns the PID of a process in new namespaces, which ends with this JVM's end of its pipe. */
  private String holdNamespaces(String name) {
    Running holder =
        start(
            name,
            ExternalCommand.of(
                "unshare", "--net", "--mount", "--uts", "sh", "-c", "echo ready; exec cat"));
    holder.output().awaitLine("new namespaces", "ready"::equals, Commands.TIMEOUT);
    return Long.toString(holder.process().pid());
  }

  private static ExternalCommand enter(String pid) {
    return ExternalCommand.of("nsenter", "--target=" + pid, "--net", "--mount", "--uts");
  }

  private static void shell(String pid, String script) {
    run(enter(pid).withArgs("sh", "-ec", script));
  }
}
