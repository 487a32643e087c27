package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.statemachine.command.Command;
import java.util.List;

/** Builds the commands of a standby. */
final class StandbyCommands {
  static final Command PUT =
      Command.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
  static final Command START =
      step(StandbyCommand.newBuilder().setSource(StandbyCommand.Source.newBuilder().setUrls("u")));

  private StandbyCommands() {}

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
