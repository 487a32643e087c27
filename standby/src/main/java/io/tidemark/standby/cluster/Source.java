package io.tidemark.standby.cluster;

import java.io.IOException;
import java.util.List;

/** The cluster that a standby follows. Thread-safe. */
public interface Source {
  /** Returns the client URLs of its members; not empty. */
  List<String> urls();

  /**
   * Returns a connection to a member.
   *
   * @param round the number of earlier attempts at this URL; each takes the next address of its
   *     host
   */
  SourceMember dial(String url, int round) throws IOException;
}
