/** The commands that list and change the members of a cluster and transfer its leadership. */
@NullMarked
package io.tidemark.ctl.command.cluster;

import org.jspecify.annotations.NullMarked;
