/**
 * The commands that administer a cluster: members, leadership, endpoint status, watchers, alarms,
 * defragmentation and downgrades, and the command that the Helm chart runs against the Kubernetes
 * API.
 */
@NullMarked
package io.tidemark.ctl.command.cluster;

import org.jspecify.annotations.NullMarked;
