/**
 * Prepares a data directory before a member starts: new cluster, join, {@code --force-new-cluster},
 * restore, and offline backup. Everything here runs on the calling thread and blocks.
 */
@NullMarked
package io.tidemark.member.bootstrap;

import org.jspecify.annotations.NullMarked;
