package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.statemachine.cluster.FenceAlarm;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code alarm list|disarm} commands. */
@Command(name = "alarm", description = "Manage alarms.")
public final class AlarmCommand extends CliCommand {
  @Command(description = "List all active alarms.")
  void list(@Parameters(arity = "0..*", hidden = true) @Nullable List<String> args) {
    rejectArguments(args, "list");
    context().printer().alarms(context().call(AlarmCommand::active));
  }

  @Command(description = "Disarm all alarms, except the fence of a standby.")
  void disarm(
      @Option(
              names = "--lift-fence",
              description =
                  "Also lift a fence. Only for a standby that will never run again, because both clusters would take writes.")
          boolean liftFence,
      @Parameters(arity = "0..*", hidden = true) @Nullable List<String> args) {
    rejectArguments(args, "disarm");
    try (ClusterConnection connection = context().connect()) {
      AlarmResponse.Builder disarmed = AlarmResponse.newBuilder();
      for (AlarmMember alarm : active(connection).getAlarmsList()) {
        if (FenceAlarm.isFence(alarm) && !liftFence) {
          err()
              .print(
                  "The alarm of %x stays: it is the fence of a standby. To lift it, run `standby promote --abort` on that standby.\n"
                      .formatted(alarm.getMemberID()));
          continue;
        }
        AlarmRequest request =
            AlarmRequest.newBuilder()
                .setAction(AlarmAction.DEACTIVATE)
                .setMemberID(alarm.getMemberID())
                .setAlarm(alarm.getAlarm())
                .build();
        AlarmResponse response = connection.maintenance().alarm(request);
        disarmed.addAllAlarms(response.getAlarmsList());
      }
      context().printer().alarms(disarmed.build());
    }
  }

  static AlarmResponse active(ClusterConnection connection) {
    return connection.maintenance().alarm(AlarmRequest.getDefaultInstance());
  }

  private static void rejectArguments(@Nullable List<String> args, String command) {
    if (args != null && !args.isEmpty()) {
      throw CommandException.badArguments("alarm " + command + " command accepts no arguments");
    }
  }
}
