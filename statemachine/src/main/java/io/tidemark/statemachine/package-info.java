/**
 * The replicated state machine: applies committed Raft log entries to the MVCC store,
 * deterministically and at most once per proposal. It runs on the apply thread and must not depend
 * on Raft, gRPC, watchers, a clock, a random source, the locale or the environment.
 */
@NullMarked
package io.tidemark.statemachine;

import org.jspecify.annotations.NullMarked;
