package io.tidemark.member.propose;

import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/**
 * What a proposer reads of its member's state machine. The suppliers take no lock.
 *
 * @param featureLevel the applied feature level. It is never lowered, so an entry that uses its
 *     features follows the raise in the log.
 * @param hasBacklog whether committed entries wait behind the one that is being applied
 * @param compactionPressure how far RocksDB's compactions are behind, from 0 to 1
 */
public record ApplyState(
    Supplier<FeatureLevel> featureLevel,
    BooleanSupplier hasBacklog,
    DoubleSupplier compactionPressure) {}
