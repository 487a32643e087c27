/**
 * The {@code etcdserverpb.Auth} service, and authentication by password, token or client
 * certificate.
 *
 * <p>Passwords are hashed and checked on threads of their own, never on an event loop or the apply
 * thread. Rights are no business of this package: {@code request} asks the state machine for them.
 * Used by {@code Member}'s wiring only.
 */
@NullMarked
package io.tidemark.server.service.auth;

import org.jspecify.annotations.NullMarked;
