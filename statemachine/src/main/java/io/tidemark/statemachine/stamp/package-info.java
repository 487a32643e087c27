/** Records when and by whom each revision was created, and finds the revision of a time. */
@NullMarked
package io.tidemark.statemachine.stamp;

import org.jspecify.annotations.NullMarked;
