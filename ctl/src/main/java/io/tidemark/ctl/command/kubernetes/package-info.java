/** The command that the Helm chart runs against the Kubernetes API. */
@NullMarked
package io.tidemark.ctl.command.kubernetes;

import org.jspecify.annotations.NullMarked;
