/** The {@code policy} commands. */
@NullMarked
package io.tidemark.ctl.command.policy;

import org.jspecify.annotations.NullMarked;
