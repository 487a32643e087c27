/**
 * Generates the tables and values of the pages in {@code docs/reference} from the code, and checks
 * that the committed pages are current. Nothing depends on this package.
 */
@NullMarked
package io.tidemark.it.reference;

import org.jspecify.annotations.NullMarked;
