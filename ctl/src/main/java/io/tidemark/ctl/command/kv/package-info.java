/** The commands that read, write, watch and compact keys. */
@NullMarked
package io.tidemark.ctl.command.kv;

import org.jspecify.annotations.NullMarked;
