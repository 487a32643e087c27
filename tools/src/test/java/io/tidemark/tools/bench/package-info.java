/** Tests of the {@code bench} command line. */
@NullMarked
package io.tidemark.tools.bench;

import org.jspecify.annotations.NullMarked;
