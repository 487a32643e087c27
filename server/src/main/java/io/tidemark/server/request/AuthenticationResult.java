package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking a call's credentials.
 *
 * @param authInfo the authenticated user; anonymous if the call has no valid credentials
 * @param rejection the reason why the credentials are invalid, or null
 */
public record AuthenticationResult(AuthInfo authInfo, @Nullable EtcdError rejection) {
  public static final AuthenticationResult ANONYMOUS =
      new AuthenticationResult(AuthInfo.ANONYMOUS, null);

  public static AuthenticationResult of(AuthInfo authInfo) {
    return new AuthenticationResult(authInfo, null);
  }

  public static AuthenticationResult rejected(EtcdError rejection) {
    return new AuthenticationResult(AuthInfo.ANONYMOUS, rejection);
  }
}
