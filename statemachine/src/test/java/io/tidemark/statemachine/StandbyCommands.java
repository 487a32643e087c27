package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.statemachine.cluster.FenceAlarm;
import io.tidemark.statemachine.command.Command;
import java.util.List;

/** Builds the commands of a standby. */
final class StandbyCommands {
  static final Command PUT =
      Command.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
  static final Command START =
      step(StandbyCommand.newBuilder().setSource(StandbyCommand.Source.newBuilder().setUrls("u")));

  static final Command ABORT = step(StandbyCommand.newBuilder().setAbortPromotion(true));

  private StandbyCommands() {}

  static Command begin(long previousAttempt) {
    return step(StandbyCommand.newBuilder().setBeginPromotion(previousAttempt));
  }

  static Command promoteAttempt(long revision, long attempt) {
    StandbyCommand.Builder command = StandbyCommand.newBuilder();
    command
        .getPromoteBuilder()
        .setRevision(revision)
        .setAttempt(attempt)
        .getRecordBuilder()
        .setRevision(revision)
        .setGuarded(true);
    return step(command);
  }

  static Command stamped(Command follow, long first, long last, long timeMillis) {
    StandbyCommand.Builder command = follow.toMessage().getStandby().toBuilder();
    command
        .getFollowBuilder()
        .getStampsBuilder()
        .addRunsBuilder()
        .setFirst(first)
        .setLast(last)
        .setTimeMillis(timeMillis)
        .setUser("ann");
    return step(command);
  }

  static Command quotas(String... prefixes) {
    StandbyCommand.Quotas.Builder quotas = StandbyCommand.Quotas.newBuilder();
    for (String prefix : prefixes) {
      quotas
          .addQuotasBuilder()
          .setPrefix(ByteString.copyFromUtf8(prefix))
          .setMaxBytes(0)
          .setMaxKeys(5);
    }
    return step(StandbyCommand.newBuilder().setQuotas(quotas));
  }

  static Command fence(AlarmRequest.AlarmAction action) {
    return Command.of(m ->
        m.setAlarm(
            AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(FenceAlarm.id(1))));
  }

  static Command step(StandbyCommand.Builder command) {
    return Command.of(m -> m.setStandby(command));
  }

  static Event put(String key, long revision, long version) {
    return Event.newBuilder()
        .setKv(
            KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setModRevision(revision)
                .setCreateRevision(revision - version + 1)
                .setVersion(version)
                .setLease(7))
        .build();
  }

  static Command promote(long revision, long bumpTo) {
    return step(
        StandbyCommand.newBuilder()
            .setPromote(
                StandbyCommand.Promote.newBuilder().setRevision(revision).setBumpTo(bumpTo)));
  }

  static Command follow(long sequence, Event... events) {
    return step(
        StandbyCommand.newBuilder()
            .setSequence(sequence)
            .setFollow(StandbyCommand.Follow.newBuilder().addAllEvents(List.of(events))));
  }

  static Command load(long sequence, StandbyCommand.Load.Builder part) {
    return step(StandbyCommand.newBuilder().setSequence(sequence).setLoad(part));
  }
}
