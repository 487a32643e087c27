package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.quota.QuotaRejection;

/** The result of applying one command. Identical on every member. */
public sealed interface CommandResult {
  /**
   * The command was applied.
   *
   * @param response the serialized response of the command's RPC. Its header contains only the
   *     revision; the responding member adds the cluster ID, member ID and term. Empty for internal
   *     commands.
   * @param revision the revision that the command created, or the current revision if it changed no
   *     keys
   * @param complete false if the response lacks key-values, which must be read from the history
   */
  record Success(ByteString response, long revision, boolean complete) implements CommandResult {
    public Success(ByteString response, long revision) {
      this(response, revision, true);
    }
  }

  /** The command was rejected and changed nothing. */
  record Rejected(EtcdError error) implements CommandResult {}

  /** Like {@link Rejected}, with the quota that was in the way. */
  record RejectedByQuota(QuotaRejection rejection) implements CommandResult {}
}
