package io.tidemark.ctl.command.snapshot;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code snapshot save FILE} command. Writes the snapshot to {@code FILE.part}, verifies it and
 * atomically renames it to {@code FILE}.
 */
@Command(name = "save", description = "Save a snapshot of one member to a file.")
public final class SnapshotSaveCommand implements Callable<Integer> {
  private final CliContext context;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Read the data directory of a stopped member instead of an endpoint.")
  @Nullable Path dataDir;

  @Parameters(arity = "0..*", paramLabel = "FILE", hideParamSyntax = true)
  List<String> args = List.of();

  public SnapshotSaveCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (args.size() != 1) {
      throw CommandException.badArguments("snapshot save expects one argument");
    }
    List<ClientEndpoint> endpoints = dataDir == null ? context.endpoints() : List.of();
    if (endpoints.size() > 1) {
      throw CommandException.badArguments(
          "snapshot must be requested to one selected node, not multiple "
              + endpoints.stream()
                  .map(ClientEndpoint::text)
                  .collect(Collectors.joining(" ", "[", "]")));
    }
    Path file = Path.of(args.get(0)).toAbsolutePath();
    Path partFile = file.resolveSibling(file.getFileName() + ".part");
    try {
      write(partFile);
      SnapshotRestore.verify(partFile);
      moveDurably(partFile, file);
    } catch (IOException e) {
      throw SnapshotCommand.toCommandException(e);
    }
    context.out().print("Snapshot saved at " + args.get(0) + "\n");
    return 0;
  }

  /** Renames an fsynced file, so that a power failure cannot undo what the command has reported. */
  static void moveDurably(Path source, Path target) throws IOException {
    Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
    Path directory = target.resolveSibling(".");
    if (Files.isReadable(directory)) { // a drop box is only writable
      try (FileChannel channel = FileChannel.open(directory)) {
        channel.force(true);
      }
    }
  }

  private void write(Path partFile) throws IOException {
    Files.deleteIfExists(partFile);
    try (FileChannel out =
        FileChannel.open(
            partFile,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      if (dataDir == null) {
        receive(out);
      } else {
        String position =
            SnapshotRestore.save(
                dataDir,
                Objects.requireNonNull(partFile.getParent()),
                Channels.newOutputStream(out));
        context.out().print("Read " + dataDir + ": " + position + "\n");
      }
      out.force(true);
    } catch (IOException | RuntimeException e) {
      Files.deleteIfExists(partFile);
      throw e;
    }
  }

  /**
   * Downloads the snapshot. The RPC has no deadline, because its duration depends on the store
   * size.
   */
  private void receive(FileChannel out) throws IOException {
    try (ClusterConnection clusterConnection = context.connect()) {
      ProgressBar bar = ProgressBar.create(context.err());
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(clusterConnection.channel())
              .snapshot(SnapshotRequest.getDefaultInstance());
      while (chunks.hasNext()) {
        SnapshotResponse chunk = chunks.next();
        ByteBuffer blob = chunk.getBlob().asReadOnlyByteBuffer();
        bar.advance(blob.remaining(), chunk.getRemainingBytes());
        while (blob.hasRemaining()) {
          out.write(blob);
        }
      }
      bar.finish();
    }
  }
}
