/**
 * Simulates the network of a cluster. Each link is a real loopback connection through a TCP relay,
 * which can hold back or delay traffic or reset connections.
 *
 * <p>The relays are protocol-agnostic and identify members only by index and port. This package is
 * internal to {@code testkit} and the process harness in {@code chaos}. All I/O of a cluster runs
 * on one event loop; faults may be injected from any thread.
 */
@NullMarked
package io.tidemark.testkit.network;

import org.jspecify.annotations.NullMarked;
