/** Tests of the {@code tidemark-bench} command line. */
@NullMarked
package io.tidemark.tools.bench;

import org.jspecify.annotations.NullMarked;
