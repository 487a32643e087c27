package io.tidemark.ctl.output;

import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import java.io.PrintStream;
import java.util.List;

/**
 * The {@code table} output format. Supports only the member list, endpoint status and health, and
 * snapshot status.
 */
public record TablePrinter(PrintStream out) implements Printer {
  @Override
  public void memberList(MemberListResponse response) {
    out.print(
        TextTable.render(
            TableColumns.MEMBER,
            response.getMembersList().stream().map(TableColumns::of).toList()));
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    out.print(
        TextTable.render(TableColumns.STATUS, endpoints.stream().map(TableColumns::of).toList()));
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    out.print(
        TextTable.render(TableColumns.HEALTH, endpoints.stream().map(TableColumns::of).toList()));
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    out.print(TextTable.render(TableColumns.SNAPSHOT, List.of(TableColumns.of(status))));
  }
}
