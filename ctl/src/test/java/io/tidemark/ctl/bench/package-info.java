/** Tests of the {@code bench} command line. */
@NullMarked
package io.tidemark.ctl.bench;

import org.jspecify.annotations.NullMarked;
