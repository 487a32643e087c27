/**
 * Runs a cluster for a Spring Boot test. See {@link
 * io.tidemark.testkit.spring.AutoConfigureTidemark}.
 */
@NullMarked
package io.tidemark.testkit.spring;

import org.jspecify.annotations.NullMarked;
