/** Writes JSON. */
@NullMarked
package io.tidemark.common.json;

import org.jspecify.annotations.NullMarked;
