/**
 * The replicated auth state (users, roles and permissions), the commands that change it, and
 * permission checks. The counterpart of etcd's {@code auth} package.
 *
 * <p>Password verification and token expiry belong to the API layer; this package only sees
 * password hashes and does not depend on the {@code command} package. Changes are made on the apply
 * thread. The state is immutable, and {@link io.tidemark.statemachine.auth.AuthStore} publishes the
 * latest version to other threads. Used by {@code statemachine}, {@code member} and {@code server}.
 */
@NullMarked
package io.tidemark.statemachine.auth;

import org.jspecify.annotations.NullMarked;
