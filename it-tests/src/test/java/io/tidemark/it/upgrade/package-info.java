/** Tests of upgrades and rollbacks between releases, and of the data that releases have written. */
@NullMarked
package io.tidemark.it.upgrade;

import org.jspecify.annotations.NullMarked;
