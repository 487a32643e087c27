/**
 * The commands that save, inspect and restore snapshot files, that import the data directory of an
 * etcd member, and that inspect the metadata of a data directory.
 */
@NullMarked
package io.tidemark.ctl.command.snapshot;

import org.jspecify.annotations.NullMarked;
