package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;

/** What became of one command; the same on every member. */
public sealed interface CommandResult {

  /** Calls the one method of {@code visitor} that belongs to this outcome. */
  <R> R accept(Visitor<R> visitor);

  /** One method for each kind of outcome. */
  interface Visitor<R> {
    R success(Success success);

    R rejected(Rejected rejected);
  }

  /**
   * The command was carried out.
   *
   * @param response the serialized response message of the command's RPC. Its header holds nothing
   *     but the revision; the member that answers appends its ids and the term. Empty for what
   *     members do of their own accord, but for {@link Command.RenewLeases}: the granted TTL of
   *     each lease in order, 8 bytes each, 0 for one that isn't there
   * @param revision the revision that the command made, or the current one if it changed nothing
   */
  record Success(ByteString response, long revision) implements CommandResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.success(this);
    }
  }

  /** The command was refused and has changed nothing. */
  record Rejected(EtcdError error) implements CommandResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.rejected(this);
    }
  }
}
