package io.tidemark.it.deploy;

import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Root's shell on a machine. It keeps its variables from one script to the next, and exits at the
 * first command that fails. Confined to one thread.
 */
final class OperatorShell {
  private final Path home;
  private final Running bash;
  private int scripts;

  /** Starts the shell in the machine's home directory. */
  OperatorShell(VirtualNetwork network, SystemdMachine machine) {
    this.home = machine.home();
    this.bash =
        network.start(home.getFileName() + "-shell", machine.command("bash", "-euo", "pipefail"));
  }

  /** Runs a script, prints it with its output for the test report, and returns that output. */
  String run(String script) throws IOException {
    Path output = Files.writeString(home.resolve(".output"), "");
    Files.writeString(home.resolve(".script"), script);
    String marker = "finished script " + ++scripts;
    OutputStream input = bash.process().getOutputStream();
    input.write(
        (". ~/.script </dev/null >~/.output 2>&1; echo " + marker + "\n")
            .getBytes(StandardCharsets.UTF_8));
    input.flush();
    try {
      bash.output().awaitLine("the end of\n" + script, marker::equals, Commands.TIMEOUT);
    } finally {
      System.out.printf("[%s]%n%s%s", home.getFileName(), script, Files.readString(output));
    }
    return Files.readString(output);
  }
}
