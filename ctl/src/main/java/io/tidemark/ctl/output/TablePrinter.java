package io.tidemark.ctl.output;

import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code table} output format. Supports only the member list, the endpoint commands and the
 * snapshot status.
 *
 * @param unicode whether to draw the borders as etcd 3.7's tools do, instead of in ASCII
 */
public record TablePrinter(TextOutput out, boolean unicode) implements Printer {
  @Override
  public void memberList(MemberListResponse response) {
    print(TableColumns.MEMBER, response.getMembersList().stream().map(TableColumns::of).toList());
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    List<String> headings = new ArrayList<>(TableColumns.STATUS);
    if (endpoints.stream().anyMatch(endpoint -> endpoint.lag() != null)) {
      headings.addAll(TableColumns.LAG);
    }
    if (out.isTerminal()) {
      headings.add(0, "name");
      var rows = endpoints.stream().map(TableColumns::withName).toList();
      out.print(NarrowTable.render(headings, rows, TextTable::render));
    } else {
      print(headings, endpoints.stream().map(TableColumns::of).toList());
    }
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    print(TableColumns.HEALTH, endpoints.stream().map(TableColumns::of).toList());
  }

  @Override
  public void endpointHashKv(List<EndpointHashKv> endpoints) {
    print(TableColumns.HASH_KV, endpoints.stream().map(TableColumns::of).toList());
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    print(TableColumns.SNAPSHOT, List.of(TableColumns.of(status)));
  }

  private void print(List<String> headings, List<List<String>> rows) {
    out.print(TextTable.render(headings, rows, unicode ? TextTable.UNICODE : TextTable.ASCII));
  }
}
