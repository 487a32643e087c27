/** Request factories, a reference model and command generators for this module's tests. */
@NullMarked
package io.tidemark.statemachine.testing;

import org.jspecify.annotations.NullMarked;
