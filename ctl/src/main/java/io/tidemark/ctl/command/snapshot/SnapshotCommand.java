package io.tidemark.ctl.command.snapshot;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import io.tidemark.server.SnapshotRestore;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code snapshot}: the group of commands on backups, and {@code snapshot status}. */
@Command(name = "snapshot", description = "Backups: save, status, restore.")
public final class SnapshotCommand {
  private SnapshotCommand() {}

  public static SnapshotCommand group() {
    return new SnapshotCommand();
  }

  /** A file cannot be used: its own message, or the class when the message is a bare path. */
  static CommandException toCommandException(IOException e) {
    String message = e.getMessage();
    return new CommandException(
        CommandException.ERROR,
        e instanceof FileSystemException || message == null ? e.toString() : message);
  }

  /** Reads a file to its end and says what it holds. */
  @Command(
      name = "status",
      description = "Hash, revision, number of keys, size and storage version of a snapshot file.")
  public static final class StatusCommand implements Callable<Integer> {
    private final CliContext context;

    @Parameters(arity = "0..*", paramLabel = "FILE")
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
