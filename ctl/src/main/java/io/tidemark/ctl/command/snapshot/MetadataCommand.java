package io.tidemark.ctl.command.snapshot;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.api.peerpb.DataDirectory;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.Escapes;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.datadir.StorageOpener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code metadata show|clear-fence|accept-log-loss} commands. They contact no member. */
@Command(name = "metadata", description = "Inspect the metadata record of a data directory.")
public final class MetadataCommand extends CliCommand {
  static final class DataDirOption {
    @Option(
        names = "--data-dir",
        required = true,
        paramLabel = "DIR",
        description = "Data directory of a member.")
    Path path = Path.of("");

    Path member() {
      return path.resolve("member");
    }
  }

  @Command(description = "Print the member's IDs, timeline, peers and feature level.")
  void show(@Mixin DataDirOption dataDir) {
    try {
      MetadataRecord fields = MetadataFile.open(dataDir.member()).get().fields();
      context().printMessage(fields, format(fields));
    } catch (IOException e) {
      throw CommandException.of(e);
    }
  }

  @Command(
      name = "clear-fence",
      description = "Let a fenced member start again, once the forced cluster is stopped for good.")
  void clearFence(@Mixin DataDirOption dataDir) {
    try {
      MetadataFile.open(dataDir.member()).update(stored -> stored.withFenced(false));
      out().print("The member in " + dataDir.path + " is no longer fenced\n");
    } catch (IOException e) {
      throw CommandException.of(e);
    }
  }

  @Command(
      name = "accept-log-loss",
      description =
          "Allow a recovery from a member whose Raft log is missing. Its latest writes are lost.")
  void acceptLogLoss(@Mixin DataDirOption dataDir) {
    try {
      StorageOpener.acceptLogLoss(dataDir.member());
      out()
          .print(
              "You can now save a snapshot of "
                  + dataDir.path
                  + ", or force a new cluster from it\n");
    } catch (IOException e) {
      throw CommandException.of(e);
    }
  }

  private static String format(MetadataRecord fields) {
    DataDirectory directory = fields.getDirectory();
    List<String> lines = new ArrayList<>();
    lines.add("Member ID: %x".formatted(fields.getMemberId()));
    lines.add("Cluster ID: %x".formatted(fields.getClusterId()));
    lines.add(
        "Feature level: %d (Tidemark %s)"
            .formatted(fields.getFeatureLevel(), fields.getFeatureLevelRelease()));
    lines.add("Directory ID: %x".formatted(directory.getId()));
    lines.add("Restored from a backup: " + (directory.getOrigin() != 0));
    lines.add("Timeline: " + directory.getTimeline());
    for (DataDirectory.Ancestor left : directory.getAncestorsList()) {
      String fence = left.getFencedBy() == 0 ? "" : ", fenced by %x".formatted(left.getFencedBy());
      lines.add("Ancestor: " + left.getTimeline() + fence);
    }
    lines.add("Fenced: " + fields.getFenced());
    lines.add("Raft log created: " + fields.getLogCreated());
    lines.add("Needs --force-new-cluster: " + fields.getForceRequired());
    lines.add("Incarnation: " + fields.getIncarnation());
    lines.add("Instance ID: " + fields.getInstanceId());
    fields.getInitialMembersList().forEach(m -> lines.add("Initial member: " + format(m)));
    fields.getMembersList().forEach(m -> lines.add("Member: " + format(m)));
    return lines.stream().map(line -> Escapes.field(line) + "\n").collect(Collectors.joining());
  }

  private static String format(Member member) {
    return "%x, %s".formatted(member.getID(), String.join(",", member.getPeerURLsList()));
  }
}
