package io.tidemark.member.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandBatch;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.feature.SupportedLevels;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates a proposal forwarded by a peer before the leader appends it to the log. A committed
 * entry that cannot be applied would stop every member, and would do so again after each restart.
 *
 * <p>Must accept every entry that a follower can build from a client request, even an invalid
 * request, because rejecting an entry also rejects the other commands batched in it. Stateless;
 * never blocks.
 */
final class ForwardedEntryValidator {
  private static final Logger LOG = LoggerFactory.getLogger(ForwardedEntryValidator.class);

  private ForwardedEntryValidator() {}

  /** Returns whether the entry may be appended, and logs the reason if not. */
  static boolean accepts(ByteString entry) {
    try {
      validate(entry);
      return true;
    } catch (EntryFormatException e) {
      LOG.atWarn()
          .addKeyValue("size", entry.size())
          .addKeyValue("error", e.getMessage())
          .log("rejected an invalid forwarded proposal");
      return false;
    }
  }

  /**
   * Checks that the entry may be appended.
   *
   * @throws EntryFormatException if the entry is too large or malformed, contains something that
   *     only the leader may propose, or raises the feature level beyond what this member supports
   */
  private static void validate(ByteString bytes) {
    if (bytes.size() > RaftLimits.MAX_ENTRY_BYTES) {
      throw new EntryFormatException("entry exceeds " + RaftLimits.MAX_ENTRY_BYTES + " bytes");
    }
    CommandBatch commandBatch = EntryCodec.decode(bytes);
    if (commandBatch.id().sequence() < 0) {
      throw new EntryFormatException("negative sequence numbers are reserved for the leader");
    }
    commandBatch.commands().forEach(ForwardedEntryValidator::validate);
  }

  private static void validate(Command command) {
    InternalRaftRequest m = command.toMessage();
    if (m.hasCheckpointLeases() || m.hasExpireLease()) {
      throw new EntryFormatException("only the leader renews and expires leases");
    }
    if (MemberChanges.isChange(command)) {
      throw new EntryFormatException("only a configuration entry changes the members");
    }
    RaiseFeatureLevelRequest raise = m.getRaiseFeatureLevel();
    if (m.hasRaiseFeatureLevel()
        && SupportedLevels.OF_PROCESS.find(raise.getLevel(), raise.getRelease()).isEmpty()) {
      throw new EntryFormatException(
          "this member does not support feature level " + raise.getLevel());
    }
  }
}
