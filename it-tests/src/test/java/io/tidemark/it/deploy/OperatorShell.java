package io.tidemark.it.deploy;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * An operator's shell on a host, with the installation on its {@code PATH}. It keeps its variables
 * from one script to the next, and exits at the first command that fails. Confined to one thread.
 */
final class OperatorShell implements AutoCloseable {
  private final Path directory;
  private final Running bash;
  private int scripts;

  /**
   * Starts the shell.
   *
   * @param directory the working directory, which must exist
   */
  OperatorShell(VirtualNetwork network, VirtualNetwork.Host host, Path directory) {
    this.directory = directory;
    this.bash =
        network.start(
            host.name(),
            host.command("env", "--chdir=" + directory, "bash", "-euo", "pipefail")
                .env(
                    Map.of(
                        "PATH",
                        Product.installation() + "/bin:" + System.getenv("PATH"),
                        "TIDEMARK_JVM_FLAGS",
                        MemberProcess.JVM_FLAGS)));
  }

  Path directory() {
    return directory;
  }

  /** Runs a script, prints it with its output for the test report, and returns that output. */
  String run(String script) throws IOException {
    Path output = Files.writeString(directory.resolve(".output"), "");
    Files.writeString(directory.resolve(".script"), script);
    String marker = "finished script " + ++scripts;
    OutputStream input = bash.process().getOutputStream();
    input.write(
        (". ./.script </dev/null >.output 2>&1; echo " + marker + "\n")
            .getBytes(StandardCharsets.UTF_8));
    input.flush();
    try {
      bash.output().awaitLine("the end of\n" + script, marker::equals, Commands.TIMEOUT);
    } finally {
      System.out.printf("[%s]%n%s%s", directory.getFileName(), script, Files.readString(output));
    }
    return Files.readString(output);
  }

  /** Kills the member that the script {@code start} of clustering.md has started, if it runs. */
  void killMember() {
    String script =
        "flock -n tidemark.pid true || kill -KILL $(cat tidemark.pid); flock tidemark.pid true";
    Commands.run(ExternalCommand.of("sh", "-c", script).inDirectory(directory));
  }

  @Override
  public void close() {
    bash.process().descendants().forEach(ProcessHandle::destroyForcibly);
    bash.close();
    killMember();
    String script = "if [ -e tidemark.log ]; then tail -n 40 tidemark.log; fi";
    System.out.println(Commands.run(ExternalCommand.of("sh", "-c", script).inDirectory(directory)));
  }
}
