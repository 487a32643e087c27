/** The commands that show and undo past changes of keys. */
@NullMarked
package io.tidemark.ctl.command.history;

import org.jspecify.annotations.NullMarked;
