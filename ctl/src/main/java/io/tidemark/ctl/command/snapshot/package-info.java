/**
 * The commands that save, inspect and restore snapshot files, and that import the data directory of
 * an etcd member.
 */
@NullMarked
package io.tidemark.ctl.command.snapshot;

import org.jspecify.annotations.NullMarked;
