/**
 * The root command and the context that all commands share. The subpackages hold the commands,
 * grouped by etcd service.
 */
@NullMarked
package io.tidemark.ctl.command;

import org.jspecify.annotations.NullMarked;
