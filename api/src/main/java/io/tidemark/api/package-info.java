/**
 * Defines the wire protocol between clients and members.
 *
 * <p>This module holds the generated message and service classes (in sub-packages named after their
 * proto package), the error catalogue, and the factory of a member's threads. It must not contain
 * store behaviour, Raft, configuration or transports. Every module may depend on it, so it depends
 * only on protobuf and the gRPC stubs. All classes are immutable or stateless, and thread-safe.
 */
@NullMarked
package io.tidemark.api;

import org.jspecify.annotations.NullMarked;
