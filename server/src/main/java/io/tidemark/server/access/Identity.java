package io.tidemark.server.access;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/**
 * Who calls, as far as the credentials of the call tell.
 *
 * @param caller nobody in particular without credentials
 * @param refusal what is wrong with the credentials, or null
 */
public record Identity(AuthInfo caller, @Nullable EtcdError refusal) {
  public static final Identity ANONYMOUS = new Identity(AuthInfo.ANONYMOUS, null);

  public static Identity of(AuthInfo caller) {
    return new Identity(caller, null);
  }

  public static Identity refused(EtcdError refusal) {
    return new Identity(AuthInfo.ANONYMOUS, refusal);
  }
}
