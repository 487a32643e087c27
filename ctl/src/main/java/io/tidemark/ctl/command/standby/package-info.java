/** The commands that check a source for a standby, and that watch, verify and promote one. */
@NullMarked
package io.tidemark.ctl.command.standby;

import org.jspecify.annotations.NullMarked;
