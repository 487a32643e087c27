/** Tests that save a snapshot file from Tidemark and restore it in etcd, and the reverse. */
@NullMarked
package io.tidemark.it.backup;

import org.jspecify.annotations.NullMarked;
