package io.tidemark.watch;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Carries catch-up jobs from the dispatcher to the cursor threads and back. There are never more
 * jobs than cursor threads, so both queues always have room.
 *
 * <p>Thread: {@link #hand} and {@link #finished} dispatcher, {@link #take} and {@link #done}
 * cursor.
 */
final class CatchUpQueue {
  private final int jobsMax;
  private final Queue<CatchUpTask> handed;
  private final Queue<CatchUpTask> done;

  CatchUpQueue(int cursorThreads) {
    this.jobsMax = cursorThreads;
    this.handed = new ArrayBlockingQueue<>(cursorThreads);
    this.done = new ArrayBlockingQueue<>(cursorThreads);
  }

  int jobsMax() {
    return jobsMax;
  }

  void hand(CatchUpTask job) {
    handed.add(job);
  }

  @Nullable CatchUpTask take() {
    return handed.poll();
  }

  void done(CatchUpTask job) {
    done.add(job);
  }

  @Nullable CatchUpTask finished() {
    return done.poll();
  }
}
