package io.tidemark.ctl.output;

import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.ctl.cli.CommandException;
import java.io.PrintStream;
import java.util.List;

/**
 * The {@code table} output format. Supports only the member list, endpoint status and health, and
 * snapshot status.
 */
public final class TablePrinter implements Printer {
  private final PrintStream out;

  public TablePrinter(PrintStream out) {
    this.out = out;
  }

  @Override
  public void put(PutResponse response) {
    throw unsupported();
  }

  @Override
  public void range(RangeResponse response) {
    throw unsupported();
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    throw unsupported();
  }

  @Override
  public void txn(TxnResponse response) {
    throw unsupported();
  }

  @Override
  public void compaction(CompactionResponse response, long revision) {
    throw unsupported();
  }

  @Override
  public void watch(WatchResponse response) {
    throw unsupported();
  }

  @Override
  public void memberList(MemberListResponse response) {
    out.print(
        TextTable.render(
            TableColumns.MEMBER,
            response.getMembersList().stream().map(TableColumns::of).toList()));
  }

  @Override
  public void memberChange(Message response, String message) {
    throw unsupported();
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
  public void authChange(Message response, ResponseHeader header, String message) {
    throw unsupported();
  }

  @Override
  public void roleGet(AuthRoleGetResponse response, String name) {
    throw unsupported();
  }

  @Override
  public void userGet(AuthUserGetResponse response, String name) {
    throw unsupported();
  }

  @Override
  public void nameList(Message response, ResponseHeader header, String field, List<String> names) {
    throw unsupported();
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    throw unsupported();
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    out.print(TextTable.render(TableColumns.SNAPSHOT, List.of(TableColumns.of(status))));
  }

  private static CommandException unsupported() {
    return new CommandException(
        CommandException.BAD_FEATURE, "table not supported as output format");
  }
}
