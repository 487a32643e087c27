package io.tidemark.testkit.spring;

import io.tidemark.testkit.TidemarkCluster;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.test.context.ContextCustomizerFactories;

/**
 * Starts a cluster for a Spring Boot test, and sets the property {@code etcd.endpoints} to its
 * client URLs. The {@link TidemarkCluster} is a bean, which the test can use to inject faults.
 *
 * <p>The cluster starts before Spring Boot imports configuration, so {@code
 * spring.config.import=etcd:} reads from it. It is closed with the application context. Test
 * classes that share a cached context therefore share the cluster and its data.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ContextCustomizerFactories(ContextCacheKeyFactory.class)
public @interface AutoConfigureTidemark {
  /** The number of members, from 1 to 7. */
  int nodes() default 1;

  /** The fixed client ports of the members, in index order. By default, free ports are used. */
  int[] clientPorts() default {};

  /**
   * A snapshot file to start from: a path, or the {@code classpath:} location of a file that is not
   * in a jar.
   */
  String snapshot() default "";

  /** Keys to write before the application starts, each as {@code key=value}. */
  String[] keys() default {};

  /** Additional etcd-style flags for every member. */
  String[] args() default {};
}
