/**
 * The output formats of {@code --write-out}: simple, fields, JSON and table, as etcdctl prints
 * them.
 */
@NullMarked
package io.tidemark.ctl.output;

import org.jspecify.annotations.NullMarked;
