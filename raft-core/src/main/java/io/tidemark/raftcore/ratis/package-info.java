/**
 * The adapter to Apache Ratis: one member's Ratis server, its properties, its state machine and its
 * peer listener. Everything that depends on Ratis's internal behavior lives in this package or
 * below it.
 */
@NullMarked
package io.tidemark.raftcore.ratis;

import org.jspecify.annotations.NullMarked;
