/**
 * Applies the commands of one log entry: checks permissions and alarms, writes to the store and
 * builds each response. Instances belong to the apply thread.
 */
@NullMarked
package io.tidemark.statemachine.apply;

import org.jspecify.annotations.NullMarked;
