/**
 * The {@code top} command, which polls the status and metrics of each member and shows rates, lag
 * and watcher counts.
 */
@NullMarked
package io.tidemark.ctl.command.top;

import org.jspecify.annotations.NullMarked;
