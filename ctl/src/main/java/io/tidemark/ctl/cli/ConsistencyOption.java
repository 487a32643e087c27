package io.tidemark.ctl.cli;

import picocli.CommandLine.Option;

/** The {@code --consistency} option of the commands that read, as a picocli mixin. */
public final class ConsistencyOption {
  @Option(
      names = "--consistency",
      defaultValue = "l",
      description = "Read consistency: l (linearizable) or s (serializable).")
  private String consistency = "l";

  /**
   * Returns whether a serializable read was requested.
   *
   * @throws CommandException with etcdctl's message and exit code if the value is unknown
   */
  public boolean isSerializable() {
    return switch (consistency) {
      case "s" -> true;
      case "l" -> false;
      default ->
          throw CommandException.badFeature("unknown consistency flag \"" + consistency + "\"");
    };
  }
}
