package io.tidemark.raftcore;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.clusterconfig.PeerUrls;
import io.tidemark.raftcore.settings.RaftLimits;
import io.tidemark.statemachine.Command;
import io.tidemark.statemachine.Entry;
import io.tidemark.statemachine.EntryCodec;
import io.tidemark.statemachine.EntryFormatException;
import io.tidemark.statemachine.member.MemberChange;
import java.util.List;

/**
 * Checks an entry that a peer forwarded before the leader appends it. A committed entry that cannot
 * be applied stops every member, and again after each restart. Stateless; never blocks.
 */
final class ForwardedEntryValidator {
  private ForwardedEntryValidator() {}

  /**
   * Returns normally if the entry may be appended.
   *
   * @throws EntryFormatException if it is too large or malformed, or if no follower would send it
   */
  static void validate(byte[] bytes) {
    if (bytes.length > RaftLimits.ENTRY_BYTES_MAX) {
      throw new EntryFormatException("entry exceeds " + RaftLimits.ENTRY_BYTES_MAX + " bytes");
    }
    Entry entry = EntryCodec.decode(UnsafeByteOperations.unsafeWrap(bytes));
    if (entry.id().sequence() < 0) {
      throw new EntryFormatException("negative sequence numbers are reserved for the leader");
    }
    entry.commands().forEach(ForwardedEntryValidator::validate);
  }

  private static void validate(Command command) {
    if (command instanceof Command.OnBehalf wrapper) {
      validate(wrapper.command());
    } else if (command instanceof Command.RenewLeases || command instanceof Command.ExpireLease) {
      throw new EntryFormatException("only the leader renews and expires leases");
    } else if (command instanceof Command.ChangeMembers members) {
      if (members.change() instanceof MemberChange.Add add) {
        validate(add.member().getPeerURLsList());
      } else if (members.change() instanceof MemberChange.Update update) {
        validate(update.peerUrls());
      }
    }
  }

  /** Every member parses these URLs when it applies the change. */
  private static void validate(List<String> peerUrls) {
    if (PeerUrls.checked(peerUrls).isEmpty()) {
      throw new EntryFormatException("membership change with invalid peer URLs");
    }
  }
}
