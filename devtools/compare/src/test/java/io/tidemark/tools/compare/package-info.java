/** Tests of the comparison tool's statistics and command line. */
@NullMarked
package io.tidemark.tools.compare;

import org.jspecify.annotations.NullMarked;
