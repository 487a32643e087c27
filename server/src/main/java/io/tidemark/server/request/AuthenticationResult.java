package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/**
 * Who calls, as far as the credentials of the call tell.
 *
 * @param caller nobody in particular without credentials
 * @param refusal what is wrong with the credentials, or null
 */
public record AuthenticationResult(AuthInfo caller, @Nullable EtcdError refusal) {
  public static final AuthenticationResult ANONYMOUS =
      new AuthenticationResult(AuthInfo.ANONYMOUS, null);

  public static AuthenticationResult of(AuthInfo caller) {
    return new AuthenticationResult(caller, null);
  }

  public static AuthenticationResult refused(EtcdError refusal) {
    return new AuthenticationResult(AuthInfo.ANONYMOUS, refusal);
  }
}
