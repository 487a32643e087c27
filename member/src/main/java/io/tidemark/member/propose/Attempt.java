package io.tidemark.member.propose;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.CommandResult;
import java.util.function.Supplier;

/**
 * One attempt to have a leader append an entry.
 *
 * @param id is the same in all attempts, so that the state machine recognizes a duplicate
 * @param number counts the attempts at this entry, from 1
 * @param entry encodes the entry on first use, which takes time for a large one
 * @param maybeAppended whether an earlier attempt may have appended the entry
 * @param timeoutNanos the time until the last caller stops waiting
 */
public record Attempt(
    BatchId id,
    int number,
    String leader,
    Supplier<ByteString> entry,
    boolean maybeAppended,
    long timeoutNanos) {

  /** How an attempt has ended. */
  public sealed interface Result {}

  /** The leader's response. The results of the commands come from this member's own apply. */
  public record Submitted(SubmitResult result) implements Result {}

  /** The result of the entry's only command is known without applying the entry. */
  public record Decided(CommandResult result) implements Result {}

  /** This attempt has appended nothing, and another one would be useless. */
  public record GivenUp(EtcdError error) implements Result {}
}
