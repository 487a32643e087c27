package io.tidemark.raftcore;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandBatch;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;

/**
 * Checks an entry that a peer forwarded before the leader appends it. A committed entry that cannot
 * be applied stops every member, and again after each restart.
 *
 * <p>It must accept everything that a follower can make of a client request, however wrong the
 * request is: the other commands in the entry would be rejected with it. Stateless; never blocks.
 */
final class ForwardedEntryValidator {
  private ForwardedEntryValidator() {}

  /**
   * Returns normally if the entry may be appended.
   *
   * @throws EntryFormatException if it is too large or malformed, or if no follower would send it
   */
  static void validate(byte[] bytes) {
    if (bytes.length > RaftLimits.MAX_ENTRY_BYTES) {
      throw new EntryFormatException("entry exceeds " + RaftLimits.MAX_ENTRY_BYTES + " bytes");
    }
    CommandBatch commandBatch = EntryCodec.decode(UnsafeByteOperations.unsafeWrap(bytes));
    if (commandBatch.id().sequence() < 0) {
      throw new EntryFormatException("negative sequence numbers are reserved for the leader");
    }
    commandBatch.commands().forEach(ForwardedEntryValidator::validate);
  }

  private static void validate(Command command) {
    if (command instanceof Command.Authenticated wrapper) {
      validate(wrapper.command());
    } else if (command instanceof Command.RenewLeases || command instanceof Command.ExpireLease) {
      throw new EntryFormatException("only the leader renews and expires leases");
    }
  }
}
