/**
 * A sequential writer and a validating reader for bbolt's B+tree file format.
 *
 * <p>Buckets, keys and values are opaque bytes here; this package must not depend on their meaning,
 * the store or the cluster. Used only by {@code backup}. It starts no threads.
 */
@NullMarked
package io.tidemark.backup.bbolt;

import org.jspecify.annotations.NullMarked;
