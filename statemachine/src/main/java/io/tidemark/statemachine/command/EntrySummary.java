package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import io.tidemark.statemachine.request.RequestSummary;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/** Summarizes a Raft log entry for log messages; see {@link RequestSummary}. Stateless. */
public final class EntrySummary {
  private EntrySummary() {}

  /**
   * Returns the number of commands in the entry and a summary of the largest one.
   *
   * @throws EntryFormatException if the entry is malformed
   */
  public static String of(ByteString entry) {
    List<Command> commands = EntryCodec.decode(entry).commands();
    if (commands.isEmpty()) {
      return "no command";
    }
    Command largest =
        Collections.max(commands, Comparator.comparingInt(command -> command.encode().size()));
    String text = largest.accept(SummaryVisitor.INSTANCE);
    return commands.size() == 1 ? text : commands.size() + " commands, the largest: " + text;
  }

  private enum SummaryVisitor implements Command.Visitor<String> {
    INSTANCE;

    @Override
    public String put(Command.Put put) {
      return "put " + RequestSummary.of(put.request());
    }

    @Override
    public String deleteRange(Command.DeleteRange deleteRange) {
      return "delete " + RequestSummary.of(deleteRange.request());
    }

    @Override
    public String txn(Command.Txn txn) {
      return "txn " + RequestSummary.of(txn.request());
    }

    @Override
    public String compact(Command.Compact compact) {
      return "compaction " + RequestSummary.of(compact.request());
    }

    @Override
    public String publishMember(Command.PublishMember publish) {
      return "publish " + publish.member().getName();
    }

    @Override
    public String autoCompact(Command.AutoCompact compact) {
      return "automatic compaction " + RequestSummary.of(compact.request());
    }

    @Override
    public String changeMembers(Command.ChangeMembers change) {
      return "membership change";
    }

    @Override
    public String alarm(Command.Alarm alarm) {
      return "alarm " + alarm.request().getAction();
    }

    @Override
    public String raiseAlarm(Command.RaiseAlarm alarm) {
      return "alarm " + alarm.alarm().getAlarm();
    }

    @Override
    public String raiseFeatureLevel(Command.RaiseFeatureLevel raise) {
      return "feature level " + raise.level();
    }

    @Override
    public String downgrade(Command.Downgrade downgrade) {
      return "downgrade";
    }

    @Override
    public String leaseGrant(Command.LeaseGrant grant) {
      return "lease grant " + RequestSummary.of(grant.request());
    }

    @Override
    public String leaseRevoke(Command.LeaseRevoke revoke) {
      return "lease revoke " + RequestSummary.of(revoke.request());
    }

    @Override
    public String checkpointLeases(Command.CheckpointLeases checkpoint) {
      return "lease checkpoints";
    }

    @Override
    public String expireLease(Command.ExpireLease expire) {
      return "lease expiry";
    }

    /** Omits all details, because auth commands may contain password hashes. */
    @Override
    public String auth(Command.Auth auth) {
      return "auth change";
    }

    @Override
    public String authenticated(Command.Authenticated authenticated) {
      return authenticated.command().accept(this);
    }
  }
}
