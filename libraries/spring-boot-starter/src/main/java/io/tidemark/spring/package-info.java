/**
 * Spring Boot support for etcd's API: a jetcd client, {@code spring.config.import=etcd:} with live
 * refresh, and a health indicator. It uses only the parts of Spring Boot that versions 3 and 4 have
 * in common, except in the health indicators.
 */
@NullMarked
package io.tidemark.spring;

import org.jspecify.annotations.NullMarked;
