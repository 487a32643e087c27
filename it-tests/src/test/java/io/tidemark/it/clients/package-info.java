/**
 * Compatibility tests with unmodified etcd clients (etcdctl, jetcd, the Node.js client and the JSON
 * gateway), and tests of tidemarkctl.
 */
@NullMarked
package io.tidemark.it.clients;

import org.jspecify.annotations.NullMarked;
