/**
 * Checks that a member can start, and wires its components by hand. {@code Main} runs a member as a
 * process, and {@code Member} embeds one in an application's JVM.
 *
 * <p>This module must not make decisions that all members have to agree on; those belong in {@code
 * statemachine}. {@code ctl} and {@code testkit} depend on it. Event loops never block; blocking
 * work runs on named executors.
 */
@NullMarked
package io.tidemark.server;

import org.jspecify.annotations.NullMarked;
