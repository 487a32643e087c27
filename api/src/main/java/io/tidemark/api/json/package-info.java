/** Writes JSON. It is in this module because all the others can depend on it. */
@NullMarked
package io.tidemark.api.json;

import org.jspecify.annotations.NullMarked;
