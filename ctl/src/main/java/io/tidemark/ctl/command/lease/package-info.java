/**
 * The {@code lease} commands, and {@code lock} and {@code elect}, which hold a lease while they
 * run.
 */
@NullMarked
package io.tidemark.ctl.command.lease;

import org.jspecify.annotations.NullMarked;
