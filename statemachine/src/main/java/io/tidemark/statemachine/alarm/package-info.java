/**
 * Stores the cluster's active alarms (NOSPACE and CORRUPT), like etcd's {@code AlarmStore}.
 *
 * <p>Alarms are rows of the ALARM table and change only through commands. This package does not
 * decide when to raise an alarm; the member that detects the condition proposes it. {@code
 * AlarmApplier} is confined to the apply thread. {@link
 * io.tidemark.statemachine.alarm.ActiveAlarms} is immutable and may be read by higher-level
 * modules.
 */
@NullMarked
package io.tidemark.statemachine.alarm;

import org.jspecify.annotations.NullMarked;
