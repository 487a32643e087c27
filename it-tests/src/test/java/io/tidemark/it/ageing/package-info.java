/** Tests that a member holds no more after many repetitions of an action than after a few. */
@NullMarked
package io.tidemark.it.ageing;

import org.jspecify.annotations.NullMarked;
