/**
 * Defines the wire protocol: the generated messages and services, in subpackages named after their
 * proto package, and etcd's errors. All classes are immutable or stateless.
 */
@NullMarked
package io.tidemark.api;

import org.jspecify.annotations.NullMarked;
