package io.tidemark.ctl.command.snapshot;

import io.tidemark.backup.SnapshotRestore;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code snapshot} command group and {@code snapshot status}. */
@Command(name = "snapshot", description = "Save, inspect and restore snapshots (backups).")
public final class SnapshotCommand {
  private SnapshotCommand() {}

  public static SnapshotCommand group() {
    return new SnapshotCommand();
  }

  /**
   * Converts an I/O error to a command error. Includes the exception class for errors such as
   * {@code NoSuchFileException}, whose message is only a path.
   */
  static CommandException toCommandException(IOException e) {
    String message = e.getMessage();
    return new CommandException(
        CommandException.ERROR,
        e instanceof FileSystemException || message == null ? e.toString() : message);
  }

  /** Reads a whole snapshot file and prints its status. */
  @Command(
      name = "status",
      description =
          "Show the hash, revision, key count, size and storage version of a snapshot file.")
  public static final class StatusCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "FILE", hideParamSyntax = true)
    List<String> args = List.of();

    public StatusCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      if (args.size() != 1) {
        throw CommandException.badArguments("snapshot status requires exactly one argument");
      }
      Printer printer = context.printer();
      try {
        printer.snapshotStatus(SnapshotRestore.status(Path.of(args.get(0))));
      } catch (IOException e) {
        throw toCommandException(e);
      }
      return 0;
    }
  }
}
