/** Divides the memory of a member. It is in this module because all the others can depend on it. */
@NullMarked
package io.tidemark.api.memory;

import org.jspecify.annotations.NullMarked;
