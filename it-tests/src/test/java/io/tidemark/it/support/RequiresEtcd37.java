package io.tidemark.it.support;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/** Skips a test, or all tests of a class, on a machine without etcd 3.7. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf(
    value = "io.tidemark.tools.process.EtcdBinaries#hasReference",
    disabledReason = RequiresEtcd37.REASON)
public @interface RequiresEtcd37 {
  /** The message of a skipped test. */
  String REASON = "needs etcd 3.7: install Go and run scripts/tools etcd-3.7";
}
