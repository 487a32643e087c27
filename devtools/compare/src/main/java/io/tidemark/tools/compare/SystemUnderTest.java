package io.tidemark.tools.compare;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A server to benchmark, etcd or Tidemark. Both accept etcd's flags.
 *
 * @param name the name used in results and directory names
 * @param program the path or name of the executable
 */
record SystemUnderTest(String name, String program) {
  static final String ETCD = "etcd";
  static final String TIDEMARK = "tidemark";

  SystemUnderTest {
    // Make relative paths absolute, because members run in the cluster's directory.
    program = program.contains("/") ? Path.of(program).toAbsolutePath().toString() : program;
  }

  boolean isEtcd() {
    return name.equals(ETCD);
  }

  String productName() {
    return isEtcd() ? "etcd" : "Tidemark";
  }

  /** Returns the product name and version from {@code --version}, such as {@code etcd 3.7.4}. */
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
          .orElseThrow(() ->
              new BenchException(program + " --version printed unexpected output: " + output));
    } catch (IOException e) {
      throw new BenchException("failed to run " + program + ": " + e.getMessage(), e);
    }
  }
}
