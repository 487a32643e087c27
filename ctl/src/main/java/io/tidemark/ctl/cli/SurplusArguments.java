package io.tidemark.ctl.cli;

import java.util.List;
import picocli.CommandLine;

/** The positional arguments that etcd's tools ignore, and tidemarkctl rejects. Stateless. */
public final class SurplusArguments {
  private SurplusArguments() {}

  /** Returns whether a command, such as "lease list", ignores all of its arguments. */
  public static boolean ignoresAll(String name) {
    return name.matches("(lease|member) list|endpoint .*|defrag|version");
  }

  /** Removes the surplus from the arguments that {@code command} has parsed. */
  public static void drop(String name, CommandLine command) {
    int max =
        switch (name) {
          case "put", "get" -> 2;
          case "role revoke-permission" -> 3;
          case "role grant-permission" -> 4;
          default -> Integer.MAX_VALUE;
        };
    for (var parameter : command.getCommandSpec().positionalParameters()) {
      if (parameter.getValue() instanceof List<?> args && args.size() > max) {
        parameter.setValue(args.subList(0, max));
      }
    }
  }
}
