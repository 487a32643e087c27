/**
 * The test harness: a cluster of member processes with their clients, links, disks and clocks.
 *
 * <p>Says nothing about what a right answer is. Used by tests. One test thread drives a cluster.
 */
@NullMarked
package io.tidemark.it.harness;

import org.jspecify.annotations.NullMarked;
