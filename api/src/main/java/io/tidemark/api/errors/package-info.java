/**
 * Defines etcd's errors as pairs of status code and message.
 *
 * <p>This package must not import gRPC, so that {@code statemachine} can return an error without
 * depending on a transport. Every module may depend on it. All classes are immutable.
 */
@NullMarked
package io.tidemark.api.errors;

import org.jspecify.annotations.NullMarked;
