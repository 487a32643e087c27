/**
 * Starts one member and wires its object graph by hand. {@code Main} runs a member as a process,
 * and {@code Member} embeds one in another JVM.
 *
 * <p>Must not decide anything that members have to agree on; that belongs to {@code statemachine}.
 * {@code ctl} and {@code testkit} depend on it. Network threads never block; work that may wait
 * runs on named executors.
 */
@NullMarked
package io.tidemark.server;

import org.jspecify.annotations.NullMarked;
