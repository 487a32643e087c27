package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/**
 * Who calls, as far as the credentials of the call tell.
 *
 * @param authInfo nobody in particular without credentials
 * @param rejection what is wrong with the credentials, or null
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
