/**
 * Integration tests of the KV and Watch APIs and of resource limits, run against member processes.
 */
@NullMarked
package io.tidemark.it.kv;

import org.jspecify.annotations.NullMarked;
