package io.tidemark.it.deploy;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * A host on which systemd runs as process 1, in {@code systemd-nspawn}. Its root file system is an
 * overlay of this machine's, so a package can be installed in it. Requires root. Confined to one
 * thread.
 */
final class SystemdMachine implements AutoCloseable {
  /** Where each machine sees the directory that all share. Its own home is named after it. */
  static final String SHARED = "/srv/machines";

  /**
   * Its arguments are the shared directory, the machine's name, and further flags of nspawn. Each
   * systemd needs a cgroup of its own, and must not start the services of this machine.
   */
  private static final String BOOT =
      """
      shared=$1 name=$2
      shift 2
      mount -t tmpfs tmpfs /run
      mkdir /run/upper /run/work /run/root
      mount -t overlay overlay -o lowerdir=/,upperdir=/run/upper,workdir=/run/work /run/root
      cd /run/root
      rm -rf etc/fstab etc/systemd/system/* var/log/journal
      ln -s /dev/null etc/systemd/system/timers.target
      mkdir -p etc/systemd/system.conf.d
      printf '[Manager]\\nDefaultEnvironment="TIDEMARK_JVM_FLAGS=%s"\\n' "$TIDEMARK_JVM_FLAGS" >etc/systemd/system.conf.d/test.conf
      groups=
      for root in $(findmnt -nro TARGET -t cgroup2; findmnt -nro TARGET -t cgroup -O name=systemd); do
        groups="$groups $root/tidemark-$$"
        mkdir "$root/tidemark-$$"
      done
      (
        for group in $groups; do echo 0 >"$group/cgroup.procs"; done
        exec systemd-nspawn --quiet --directory=. --machine="$name" --register=no --keep-unit --console=pipe \\
          --link-journal=no --resolv-conf=off --bind="$shared:/srv/machines" --bind="$shared/mnt:/mnt" "$@" \\
          --boot -- --unit=basic.target
      ) || true
      find $groups -depth -type d -delete
      """;

  private final String name;
  private final Path home;
  private final Running boot;
  private final ProcessHandle systemd;

  /**
   * Boots the machine, or skips the test if nspawn is not installed.
   *
   * @param shared has the directory {@code mnt}, which all machines mount
   * @param flags further flags of nspawn
   */
  SystemdMachine(VirtualNetwork network, VirtualNetwork.Host host, Path shared, String... flags)
      throws IOException {
    assumeTrue(
        Files.exists(Path.of("/usr/bin/systemd-nspawn")),
        "needs the Debian package systemd-container");
    this.name = host.name();
    this.home = Files.createDirectory(shared.resolve(name));
    this.boot =
        network.start(
            name,
            host.command("sh", "-ec", BOOT, "boot", shared.toString(), name)
                .withArgs(flags)
                .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS)));
    Await.until("systemd on " + name, Commands.TIMEOUT, () -> findSystemd().isPresent());
    this.systemd = findSystemd().orElseThrow();
    Await.until(
        "the boot of " + name,
        Commands.TIMEOUT,
        () ->
            command("systemctl", "is-active", "basic.target").run(Commands.TIMEOUT).exitCode()
                == 0);
  }

  private Optional<ProcessHandle> findSystemd() {
    return boot.process()
        .descendants()
        .filter(process -> process.info().command().orElse("").endsWith("/systemd"))
        .filter(process ->
            process.parent().flatMap(p -> p.info().command()).orElse("").endsWith("nspawn"))
        .findFirst();
  }

  /** Returns root's home directory, as this JVM sees it. */
  Path home() {
    return home;
  }

  /** Returns a command that runs as root in its home directory, with the variables of a login. */
  ExternalCommand command(String... args) {
    String directory = SHARED + "/" + name;
    return ExternalCommand.of("nsenter", "--target=" + systemd.pid(), "--all", "--root", "--wd")
        .withArgs("env", "-i", "--chdir=" + directory, "HOME=" + directory)
        .withArgs("PATH=/usr/sbin:/usr/bin", "TIDEMARK_JVM_FLAGS=" + MemberProcess.JVM_FLAGS)
        .withArgs(args);
  }

  /** Prints the end of the member's log for the test report, and cuts the power. */
  @Override
  public void close() {
    if (systemd.isAlive()) {
      System.out.println(
          command("journalctl", "--unit=tidemark", "--lines=40", "--output=cat")
              .run(Commands.TIMEOUT)
              .out());
      systemd.destroyForcibly();
      boot.process().onExit().join();
    }
  }
}
