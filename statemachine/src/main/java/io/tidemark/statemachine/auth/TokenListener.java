package io.tidemark.statemachine.auth;

import io.tidemark.common.log.LogPosition;
import java.util.function.Predicate;

/**
 * Is notified when applied entries issue or invalidate simple tokens. Called on the apply thread;
 * must not block.
 *
 * <p>Tokens are not part of the replicated state: each member keeps the tokens that it was notified
 * of and expires them by its own clock.
 */
public interface TokenListener {
  /** Called when a user has authenticated, with the token as the log has it, and its entry. */
  default void onTokenIssued(String token, String user, LogPosition entry) {}

  /** Called when all tokens of the users with a matching name become invalid. */
  default void onTokensInvalidated(Predicate<String> users) {}
}
