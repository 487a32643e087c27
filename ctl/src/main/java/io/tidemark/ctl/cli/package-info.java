/**
 * The command-line conventions of etcdctl: exit codes, error messages, key range arguments, and
 * Go's text formats.
 */
@NullMarked
package io.tidemark.ctl.cli;

import org.jspecify.annotations.NullMarked;
