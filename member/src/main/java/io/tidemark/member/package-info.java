/**
 * One member of a cluster, like etcd's {@code etcdserver}: {@code RaftMember} builds the components
 * of the subpackages on a replicated log.
 */
@NullMarked
package io.tidemark.member;

import org.jspecify.annotations.NullMarked;
