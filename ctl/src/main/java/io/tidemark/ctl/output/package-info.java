/** The output formats of {@code --write-out}: simple, JSON and table. */
@NullMarked
package io.tidemark.ctl.output;

import org.jspecify.annotations.NullMarked;
