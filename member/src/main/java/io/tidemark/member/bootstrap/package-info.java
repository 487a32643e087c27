/**
 * Decides which cluster a member belongs to, and prepares its data directory: new cluster, join,
 * restart, {@code --force-new-cluster}, restore, and offline backup.
 *
 * <p>{@code StartupPolicy} makes every decision, without I/O. {@code ClusterBootstrap} polls the
 * peers for it until the member can open its directory, and {@code TimelineMonitor} then passes it
 * the responses to the member's probes.
 */
@NullMarked
package io.tidemark.member.bootstrap;

import org.jspecify.annotations.NullMarked;
