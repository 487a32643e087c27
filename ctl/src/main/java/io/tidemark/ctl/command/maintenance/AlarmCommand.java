package io.tidemark.ctl.command.maintenance;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import picocli.CommandLine.Command;

/** The {@code alarm list|disarm} commands. */
@Command(name = "alarm", description = "Manage alarms.")
public final class AlarmCommand extends CliCommand {
  @Command(description = "List all active alarms.")
  void list() {
    print(context().call(AlarmCommand::active));
  }

  @Command(description = "Disarm all alarms.")
  void disarm() {
    try (ClusterConnection connection = context().connect()) {
      AlarmResponse.Builder disarmed = AlarmResponse.newBuilder();
      for (AlarmMember alarm : active(connection).getAlarmsList()) {
        AlarmRequest request =
            AlarmRequest.newBuilder()
                .setAction(AlarmAction.DEACTIVATE)
                .setMemberID(alarm.getMemberID())
                .setAlarm(alarm.getAlarm())
                .build();
        AlarmResponse response = connection.maintenance().alarm(request);
        disarmed.setHeader(response.getHeader()).addAllAlarms(response.getAlarmsList());
      }
      print(disarmed.build());
    }
  }

  static AlarmResponse active(ClusterConnection connection) {
    return connection.maintenance().alarm(AlarmRequest.getDefaultInstance());
  }

  private void print(AlarmResponse response) {
    StringBuilder text = new StringBuilder();
    for (AlarmMember alarm : response.getAlarmsList()) {
      text.append("memberID:").append(Long.toUnsignedString(alarm.getMemberID()));
      text.append(" alarm:").append(alarm.getAlarm().name()).append('\n');
    }
    context().printMessage(response, text.toString());
  }
}
