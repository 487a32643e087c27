package io.tidemark.standby.cluster;

import io.tidemark.api.logpb.StandbyCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The changes of all keys of a source, in their order. For one thread. */
public interface SourceWatch extends AutoCloseable {
  /**
   * Returns the next whole revisions, or none after the timeout. A revision has a time if it was
   * received just after it was created. A failure is thrown after all revisions before it.
   *
   * @throws Broken if the source is well, but this watch cannot go on
   */
  List<StandbyCommand.Follow> take(Duration timeout) throws IOException;

  @Override
  void close();

  /** Ends a watch whose next revisions are gone, or would cost too much. */
  final class Broken extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public Broken(String reason) {
      super(reason);
    }
  }
}
