package io.tidemark.common.failpoint;

import java.io.IOException;
import java.util.function.Consumer;

/**
 * Lets a test enable the failpoints of a member process from outside. The process starts each
 * implementation that {@link java.util.ServiceLoader} finds. No shipped jar may contain one,
 * because a client that controls a failpoint can stop the member.
 */
public interface FailpointController {
  /**
   * Takes control of the failpoints until the process exits. Called once, before the member starts.
   *
   * @param panic prints a message and ends the process at once
   * @throws IOException with a message for the user; the member does not start
   */
  void start(Consumer<String> panic) throws IOException;
}
