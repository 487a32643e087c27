/**
 * The test harness: a cluster of member processes with their clients, links, disks and clocks.
 *
 * <p>This package does not define the expected behavior of the store. Each cluster is driven by a
 * single test thread.
 */
@NullMarked
package io.tidemark.tools.harness;

import org.jspecify.annotations.NullMarked;
