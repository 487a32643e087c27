package io.tidemark.ctl.command.maintenance;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The {@code alarm list|disarm} commands. */
@Command(name = "alarm", description = "Manage alarms.")
public final class AlarmCommand {
  private AlarmCommand() {}

  public static AlarmCommand group() {
    return new AlarmCommand();
  }

  private static AlarmResponse sendAlarmRequest(
      ClusterConnection clusterConnection, AlarmRequest request) {
    return clusterConnection
        .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
        .alarm(request);
  }

  private static void print(CliContext context, AlarmResponse response) {
    context.printMessage(
        response,
        () ->
            response
                .getAlarmsList()
                .forEach(
                    alarm ->
                        context
                            .out()
                            .print(
                                "memberID:"
                                    + Long.toUnsignedString(alarm.getMemberID())
                                    + " alarm:"
                                    + alarm.getAlarm().name()
                                    + "\n")));
  }

  /** Lists the active alarms. */
  @Command(name = "list", description = "List all active alarms.")
  public static final class ListCommand implements Callable<Integer> {
    private final CliContext context;

    public ListCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (ClusterConnection clusterConnection = context.connect()) {
        print(context, sendAlarmRequest(clusterConnection, AlarmRequest.getDefaultInstance()));
      }
      return 0;
    }
  }

  /** Disarms all alarms. */
  @Command(name = "disarm", description = "Disarm all alarms.")
  public static final class DisarmCommand implements Callable<Integer> {
    private final CliContext context;

    public DisarmCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      try (ClusterConnection clusterConnection = context.connect()) {
        AlarmResponse active =
            sendAlarmRequest(clusterConnection, AlarmRequest.getDefaultInstance());
        AlarmResponse.Builder disarmed = AlarmResponse.newBuilder();
        for (AlarmMember alarm : active.getAlarmsList()) {
          AlarmResponse response =
              sendAlarmRequest(
                  clusterConnection,
                  AlarmRequest.newBuilder()
                      .setAction(AlarmAction.DEACTIVATE)
                      .setMemberID(alarm.getMemberID())
                      .setAlarm(alarm.getAlarm())
                      .build());
          disarmed.setHeader(response.getHeader()).addAllAlarms(response.getAlarmsList());
        }
        print(context, disarmed.build());
      }
      return 0;
    }
  }
}
