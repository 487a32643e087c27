/**
 * Turns the configured certificates and keys into JDK key and trust managers that reload their
 * files, and selects the TLS versions and cipher suites.
 *
 * <p>The client port in {@code server} and the peer port in {@code raft-core} both use this
 * package. Reading files blocks; the managers are called on event loops and never block.
 */
@NullMarked
package io.tidemark.clusterconfig.tls;

import org.jspecify.annotations.NullMarked;
