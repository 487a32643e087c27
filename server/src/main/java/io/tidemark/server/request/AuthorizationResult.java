package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Authorizer}'s decision about a call.
 *
 * @param state the users and roles on which the decision is based
 * @param authInfo the authenticated user, or anonymous
 * @param rejection the reason to reject the call, or null if it is allowed
 */
public record AuthorizationResult(
    AuthState state, AuthInfo authInfo, @Nullable EtcdError rejection) {}
