package io.tidemark.ctl.command;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.output.TextOutput;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Base class of the commands below a {@link RootCommand}. A group of commands, such as {@code
 * lease}, is one class with a {@code @Command} method for each of them.
 */
public abstract class CliCommand {
  @Spec private @Nullable CommandSpec spec;

  protected final CommandSpec spec() {
    return Objects.requireNonNull(spec);
  }

  protected final CliContext context() {
    return ((RootCommand) spec().root().userObject()).context;
  }

  protected final TextOutput out() {
    return context().out();
  }

  protected final TextOutput err() {
    return context().err();
  }

  /**
   * Returns the only positional argument. Commands count their arguments themselves, to fail with
   * etcdctl's messages.
   *
   * @param args null if picocli found none for a method's parameter
   */
  protected static String onlyArgument(@Nullable List<String> args, String usageError) {
    if (args == null || args.size() != 1) {
      throw CommandException.badArguments(usageError);
    }
    return args.get(0);
  }
}
