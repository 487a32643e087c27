package io.tidemark.server.request;

/**
 * How one attempt at a read has ended. A read begins with few resources, because most need few. One
 * that needs more stops before it has done much, and is attempted again on a new view.
 */
enum ReadOutcome {
  /** The read has done its work. */
  DONE,

  /** It would pass too many keys for a thread that serves short reads. */
  NEEDS_SCAN_THREAD,

  /** It sorts more keys than its call has reserved memory for. */
  NEEDS_SORT_MEMORY,

  /** It builds a response so large that two may not fit into the heap. */
  NEEDS_OVERSIZE_THREAD
}
