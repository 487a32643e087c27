/**
 * An in-memory cache of a key prefix for jetcd, and a queue that reconciles the keys that change.
 * Both work with Tidemark and with etcd. They follow the informer and the work queue of Kubernetes'
 * client-go.
 */
@NullMarked
package io.tidemark.jetcd.cache;

import org.jspecify.annotations.NullMarked;
