package io.tidemark.statemachine.auth;

import io.tidemark.api.authpb.User;
import io.tidemark.mvcc.ReadView;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds this member's current {@link AuthState}. Reads are thread-safe.
 *
 * <p>A new state is published here just before the entry that created it becomes visible to reads.
 * A state and a view of the data are therefore consistent if the same state is current both before
 * and after the view is taken, and the view is not older than {@link AuthState#index}.
 */
public final class AuthStore {
  private volatile AuthState state = AuthState.INITIAL;
  private volatile TokenListener listener = new TokenListener() {};
  private volatile Runnable changeListener = () -> {};

  /** Returns the latest state. */
  public AuthState state() {
    return state;
  }

  /**
   * Sets the only listener for issued and invalidated tokens. It is not told of tokens issued
   * earlier.
   */
  public void setTokenListener(TokenListener tokenListener) {
    listener = tokenListener;
  }

  /**
   * Sets the only listener for changes to users, roles and the enabled flag. It runs on the apply
   * thread, after the new state is published and before its entry is visible to reads, and must not
   * block.
   */
  public void setChangeListener(Runnable callback) {
    changeListener = callback;
  }

  /**
   * Replaces the state with the one in {@code view}, at startup or after a snapshot install. Must
   * be called on the apply thread.
   *
   * <p>A simple token stays valid if the password for which it was issued still is. Clients depend
   * on that, because an open watch stream keeps its token for the watchers that it creates later.
   */
  public void load(ReadView view) {
    AuthState before = state;
    AuthState loaded = AuthSchema.load(view);
    state = loaded;
    listener.onTokensInvalidated(name -> !keepsTokens(name, before, loaded));
    changeListener.run();
  }

  static boolean keepsTokens(String user, AuthState before, AuthState after) {
    return after.isEnabled() && haveSamePassword(before.user(user), after.user(user));
  }

  /** Each hash has a random salt, so even a password that was set again has another one. */
  private static boolean haveSamePassword(@Nullable User before, @Nullable User after) {
    return before != null && after != null && before.getPassword().equals(after.getPassword());
  }

  /** Publishes a new state and notifies the listeners. Must be called on the apply thread. */
  public void publish(AuthState changed, List<Consumer<TokenListener>> tokenEvents) {
    AuthState before = state;
    state = changed;
    tokenEvents.forEach(event -> event.accept(listener));
    if (changed != before) {
      changeListener.run();
    }
  }
}
