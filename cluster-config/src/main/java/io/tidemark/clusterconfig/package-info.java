/**
 * Parses flags, {@code ETCD_*} environment variables and a YAML file into one validated {@code
 * MemberConfig}, or into the list of all errors found. Runs on the startup thread; its results are
 * immutable.
 */
@NullMarked
package io.tidemark.clusterconfig;

import org.jspecify.annotations.NullMarked;
