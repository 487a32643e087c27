/**
 * Implements the {@code etcdserverpb.Auth} service, and provides its passwords and tokens.
 *
 * <p>Passwords are hashed and verified on dedicated threads, never on an event loop or the apply
 * thread. Permission checks belong to the {@code request} package, which delegates them to the
 * state machine. Used only by {@code Member} and {@code ServiceWiring}.
 */
@NullMarked
package io.tidemark.server.service.auth;

import org.jspecify.annotations.NullMarked;
