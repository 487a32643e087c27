package io.tidemark.ctl.command.snapshot;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.ProgressBar;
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
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code snapshot save|status|restore} commands. */
@Command(name = "snapshot", description = "Save, inspect and restore snapshots (backups).")
public final class SnapshotCommand extends CliCommand {
  /** Runbooks parse this output of {@code etcdutl snapshot status -w fields}. */
  private static final String ETCDUTL_FIELDS =
      """
      "Hash" : %d
      "Revision" : %d
      "Keys" : %d
      "Size" : %d
      "Version" : %s
      """;

  @Command(
      description =
          "Show the hash, revision, key count, size and storage version of a snapshot file.")
  void status(
      @Parameters(arity = "0..*", paramLabel = "FILE", hideParamSyntax = true)
          @Nullable List<String> args) {
    String file = onlyArgument(args, "snapshot status requires exactly one argument");
    try {
      FileStatus status = SnapshotRestore.status(Path.of(file));
      if (context().options().etcdutl && context().format().equals("fields")) {
        out()
            .printf(
                ETCDUTL_FIELDS,
                status.hash(),
                status.revision(),
                status.totalKeys(),
                status.totalSize(),
                status.version());
      } else {
        context().printer().snapshotStatus(status);
      }
    } catch (IOException e) {
      throw CommandException.of(e);
    }
  }

  @Command(
      description = "Create a data directory for a new cluster from a Tidemark or etcd snapshot.")
  void restore(
      @Mixin InitialClusterOptions initialCluster,
      @Option(
              names = "--skip-hash-check",
              description = "Accept a snapshot whose integrity hash is missing or wrong.")
          boolean skipHashCheck,
      @Parameters(arity = "0..*", paramLabel = "FILE", hideParamSyntax = true)
          @Nullable List<String> args) {
    String file = onlyArgument(args, "snapshot restore requires exactly one argument");
    initialCluster.restore(context(), Path.of(file), !skipHashCheck);
  }

  /**
   * Writes the snapshot to {@code FILE.part}, verifies it and atomically renames it to {@code
   * FILE}.
   */
  @Command(description = "Save a snapshot of one member to a file.")
  void save(
      @Option(
              names = "--data-dir",
              paramLabel = "DIR",
              description = "Read the data directory of a stopped member instead of an endpoint.")
          @Nullable Path dataDir,
      @Parameters(arity = "0..*", paramLabel = "FILE", hideParamSyntax = true)
          @Nullable List<String> args) {
    String name = onlyArgument(args, "snapshot save expects one argument <filename>");
    List<ClientEndpoint> endpoints = dataDir == null ? context().endpoints() : List.of();
    if (endpoints.size() > 1) {
      throw CommandException.badArguments(
          "snapshot must be requested to one selected node, not multiple "
              + ClientEndpoint.format(endpoints));
    }
    Path file = Path.of(name).toAbsolutePath();
    Path partFile = file.resolveSibling(file.getFileName() + ".part");
    try {
      write(partFile, dataDir);
      SnapshotRestore.verify(partFile);
      moveDurably(partFile, file);
    } catch (IOException e) {
      throw CommandException.of(e);
    }
    out().println("Snapshot saved at " + name);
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

  private void write(Path partFile, @Nullable Path dataDir) throws IOException {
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
        out().println("Read " + dataDir + ": " + position);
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
    try (ClusterConnection connection = context().connect()) {
      ProgressBar bar = new ProgressBar(err(), GoFormat::formatSize);
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(connection.channel())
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
