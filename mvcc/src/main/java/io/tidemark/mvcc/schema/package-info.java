/**
 * The on-disk schema described in docs/internals/format.md: column families, key and row encodings,
 * and the key versions that rows decode to.
 */
@NullMarked
package io.tidemark.mvcc.schema;

import org.jspecify.annotations.NullMarked;
