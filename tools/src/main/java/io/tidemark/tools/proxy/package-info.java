/**
 * TCP proxies between members, one per ordered pair, that can block or delay traffic in either
 * direction.
 *
 * <p>The proxies are protocol-agnostic. Each connection uses four threads, and the proxies may be
 * reconfigured from any thread. Used by {@code harness}.
 */
@NullMarked
package io.tidemark.tools.proxy;

import org.jspecify.annotations.NullMarked;
