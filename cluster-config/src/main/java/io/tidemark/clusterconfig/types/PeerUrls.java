package io.tidemark.clusterconfig.types;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Parses the peer URLs in a request by the same rules as on the command line. Stateless. */
public final class PeerUrls {
  private PeerUrls() {}

  /**
   * Returns the URLs sorted lexicographically, or empty if the list is empty or contains an invalid
   * URL.
   */
  public static Optional<List<URI>> parse(List<String> texts) {
    List<String> errors = new ArrayList<>();
    List<URI> urls = new ArrayList<>();
    for (String text : texts) {
      List<URI> parsed = Urls.parse(text, errors);
      if (parsed.size() != 1) {
        return Optional.empty();
      }
      urls.addAll(parsed);
    }
    return urls.isEmpty() || !errors.isEmpty() ? Optional.empty() : Optional.of(Urls.sorted(urls));
  }

  /** Parses the syntax of {@code --initial-cluster}; empty if an entry is malformed. */
  public static Optional<Map<String, List<URI>>> parseInitialCluster(String text) {
    List<String> errors = new ArrayList<>();
    Map<String, List<URI>> cluster = Urls.parseInitialCluster(text, errors);
    return errors.isEmpty() ? Optional.of(cluster) : Optional.empty();
  }
}
