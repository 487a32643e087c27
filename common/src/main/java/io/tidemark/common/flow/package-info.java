/**
 * Divides the queues and the memory of a member fairly among its clients, and counts what each
 * client uses.
 */
@NullMarked
package io.tidemark.common.flow;

import org.jspecify.annotations.NullMarked;
