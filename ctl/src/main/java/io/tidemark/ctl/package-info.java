/**
 * The entry point of {@code tidemarkctl}, a command-line client with most commands of etcdctl and
 * etcdutl. It assembles the command tree; commands run on the main thread.
 */
@NullMarked
package io.tidemark.ctl;

import org.jspecify.annotations.NullMarked;
