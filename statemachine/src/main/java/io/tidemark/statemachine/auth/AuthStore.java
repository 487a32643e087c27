package io.tidemark.statemachine.auth;

import io.tidemark.mvcc.ReadView;
import java.util.List;
import java.util.function.Consumer;

/**
 * What this member knows of users and roles, for any thread.
 *
 * <p>A new state shows up here just before the entry that made it becomes readable. So when a state
 * is here before and after a view of the data is taken, and the view isn't older than {@link
 * AuthState#index}, then the two belong together.
 */
public final class AuthStore {
  private volatile AuthState state = AuthState.INITIAL;
  private volatile TokenListener listener = new NoOpTokenListener();
  private volatile Runnable changeListener = () -> {};

  /** The newest state. */
  public AuthState state() {
    return state;
  }

  /** Tells one listener from now on; what was issued before is not told again. */
  public void setTokenListener(TokenListener tokenListener) {
    listener = tokenListener;
  }

  /**
   * Sets the one listener for changes of users, roles and the enabled flag. It runs on the apply
   * thread when the new state is visible here and before its entry is readable, and must not block.
   */
  public void setChangeListener(Runnable callback) {
    changeListener = callback;
  }

  /** Takes over what a store holds, which may be another one than before. Thread: apply. */
  public void load(ReadView view) {
    state = AuthSchema.load(view);
    listener.onAllTokensInvalidated();
    changeListener.run();
  }

  /** Thread: apply. */
  public void publish(AuthState changed, List<Consumer<TokenListener>> tokenEvents) {
    AuthState before = state;
    state = changed;
    tokenEvents.forEach(event -> event.accept(listener));
    if (changed != before) {
      changeListener.run();
    }
  }

  private static final class NoOpTokenListener implements TokenListener {
    @Override
    public void onTokenIssued(String token, String user) {}

    @Override
    public void onUserTokensInvalidated(String user) {}

    @Override
    public void onAllTokensInvalidated() {}
  }
}
