/**
 * Tests that exercise every RPC: the permission that each one requires, and its response to fuzzed
 * requests.
 */
@NullMarked
package io.tidemark.it.security.rpc;

import org.jspecify.annotations.NullMarked;
