/**
 * Minimal, correct implementations of four common etcd use cases: service discovery, dynamic
 * configuration, leader election and a fenced lock. They tolerate member failures and never repeat
 * an operation that must run only once.
 *
 * <p>The examples use jetcd and etcd's API only; nothing in them is specific to Tidemark.
 */
package io.tidemark.examples;
