package io.tidemark.it.deploy;

import static io.tidemark.it.deploy.Commands.strings;

import com.google.gson.JsonElement;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds the command that runs a program of the image as a container engine would: in {@code
 * chroot}, on a read-only root file system, with only the given volumes and variables.
 */
final class Container {
  /** Its arguments are the root, the user, triples that describe mounts, "--" and the command. */
  private static final String SCRIPT =
      """
      root=$1 user=$2
      shift 2
      mount --bind "$root" "$root"
      while [ "$1" != -- ]; do
        if [ -d "$1" ]; then mkdir -p "$root$2"; else touch "$root$2"; fi
        mount --rbind "$1" "$root$2"
        [ "$3" = rw ] || mount -o remount,bind,ro "$root$2"
        shift 3
      done
      shift
      mount -o remount,bind,ro "$root"
      exec /usr/sbin/chroot --userspec="$user:$user" "$root" /usr/bin/env -i "$@"
      """;

  private final ContainerImage image;
  private final VirtualNetwork.Host host;
  private final int uid;
  private final List<String> mounts = new ArrayList<>();
  private final Map<String, String> environment = new LinkedHashMap<>();

  Container(ContainerImage image, VirtualNetwork.Host host, int uid) {
    this.image = image;
    this.host = host;
    this.uid = uid;
    mount(Path.of("/proc"), "/proc", true)
        .mount(Path.of("/dev"), "/dev", true)
        .mount(host.resolvConf(), "/etc/resolv.conf", false);
    env("PATH", image.path()).env("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS);
  }

  /** Creates a directory that any user can write to. */
  static Path volume(Path directory) throws IOException {
    return Files.setPosixFilePermissions(
        Files.createDirectories(directory), PosixFilePermissions.fromString("rwxrwxrwx"));
  }

  /** Mounts a file or directory of the host. */
  Container mount(Path source, String target, boolean writable) {
    mounts.addAll(List.of(source.toString(), target, writable ? "rw" : "ro"));
    return this;
  }

  Container env(String name, String value) {
    environment.put(name, value);
    return this;
  }

  /**
   * Returns the command of a Kubernetes container, with its {@code $(VARIABLE)} references
   * expanded.
   */
  ExternalCommand command(JsonElement container) {
    List<String> args = new ArrayList<>(strings(container, "command"));
    args.addAll(strings(container, "args"));
    environment.forEach(
        (name, value) -> args.replaceAll(arg -> arg.replace("$(" + name + ")", value)));
    return command(args.toArray(String[]::new));
  }

  ExternalCommand command(String... args) {
    return host.command(
            "unshare",
            "--mount",
            "sh",
            "-ec",
            SCRIPT,
            "container",
            image.root().toString(),
            Integer.toString(uid))
        .withArgs(mounts.toArray(String[]::new))
        .withArgs("--")
        .withArgs(
            environment.entrySet().stream()
                .map(e -> e.getKey() + "=" + e.getValue())
                .toArray(String[]::new))
        .withArgs(args);
  }
}
