/**
 * Reaches a real source through etcd's API, in ways that its other clients do not notice. {@link
 * io.tidemark.standby.grpc.GrpcSource} is the way in.
 */
@NullMarked
package io.tidemark.standby.grpc;

import org.jspecify.annotations.NullMarked;
