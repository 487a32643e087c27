package io.tidemark.it.support;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Marks a test class that saturates the CPU or the disk. At most one such class runs at a time,
 * however the classes are distributed over the test JVMs. Waiting does not count against a test's
 * timeout. {@code scripts/test} gives these classes a JVM of their own, so that none has to wait.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("intensive")
@ExtendWith(ResourceIntensive.LockExtension.class)
public @interface ResourceIntensive {
  /** Holds a file lock, because JUnit's {@code ResourceLock} works only within one JVM. */
  final class LockExtension implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
      Path file = Product.repositoryRoot().resolve("it-tests/target/resource-intensive.lock");
      FileChannel channel = FileChannel.open(file, CREATE, WRITE);
      // JUnit closes the channel, and so releases the lock, after the last callback of the class.
      context.getStore(ExtensionContext.Namespace.create(LockExtension.class)).put(file, channel);
      channel.lock();
    }
  }
}
