/**
 * Architecture tests that enforce the module boundaries and coding rules of ARCHITECTURE.md and
 * CONTRIBUTING.md, mostly with ArchUnit.
 *
 * <p>Tests of runtime behavior belong elsewhere. Nothing depends on this package.
 */
@NullMarked
package io.tidemark.it.architecture;

import org.jspecify.annotations.NullMarked;
