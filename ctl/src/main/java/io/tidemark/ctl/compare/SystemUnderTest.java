package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.client.BenchException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * A program that can be a member and takes etcd's flags.
 *
 * @param name in results and directories
 * @param program path or name of the executable
 */
record SystemUnderTest(String name, String program) {
  static final String ETCD = "etcd";
  static final String TIDEMARK = "tidemark";

  String productName() {
    return name.equals(ETCD) ? "etcd" : "Tidemark";
  }

  /** The product and its release, such as {@code etcd 3.7.4}, from {@code --version}. */
  String version() {
    String label = productName() + " Version: ";
    try {
      Process process = new ProcessBuilder(program, "--version").redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return output
          .lines()
          .filter(line -> line.startsWith(label))
          .map(line -> productName() + " " + line.substring(label.length()))
          .findFirst()
          .orElseThrow(() -> new BenchException(program + " --version printed: " + output));
    } catch (IOException e) {
      throw new BenchException("running " + program + ": " + e.getMessage(), e);
    }
  }
}
