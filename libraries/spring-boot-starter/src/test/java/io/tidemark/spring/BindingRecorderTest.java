package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.lang.reflect.Field;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;

final class BindingRecorderTest {
  /** The recorder ignores a missing field, because older versions of Spring Boot have no cache. */
  @Test
  void binderHasTheCacheThatTheRecorderClears() throws ReflectiveOperationException {
    Field cache = Binder.class.getDeclaredField("cache");
    cache.setAccessible(true);
    assertInstanceOf(Map.class, cache.get(new Binder())).clear();
  }
}
