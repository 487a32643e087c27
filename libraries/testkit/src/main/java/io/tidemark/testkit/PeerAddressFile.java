package io.tidemark.testkit;

import io.tidemark.clusterconfig.types.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Persists the advertised peer addresses of a cluster, one line for each member that it has ever
 * had. Member IDs are derived from the peer URLs, so a reopened cluster must advertise the same
 * addresses although its relays have new ports.
 */
final class PeerAddressFile {
  private static final String ADDED = " added";
  private static final String REMOVED = " removed";

  /** One member. The address is null until a relay has been bound for it. */
  record Entry(@Nullable HostPort address, boolean initial, boolean removed) {}

  private PeerAddressFile() {}

  /**
   * Returns the stored members, or those of a new cluster.
   *
   * @param size the initial or the current size of the cluster
   */
  static List<Entry> read(Path file, int size) {
    if (!Files.exists(file)) {
      return Collections.nCopies(size, new Entry(null, true, false));
    }
    try {
      List<Entry> entries = Files.readAllLines(file).stream().map(PeerAddressFile::parse).toList();
      long current = entries.stream().filter(entry -> !entry.removed()).count();
      if (size != current && size != entries.stream().filter(Entry::initial).count()) {
        throw new IllegalArgumentException(
            file + " belongs to a cluster of " + current + " members, not " + size);
      }
      return entries;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to read " + file, e);
    }
  }

  private static Entry parse(String line) {
    return new Entry(
        HostPort.of(URI.create("http://" + line.split(" ", -1)[0])),
        !line.contains(ADDED),
        line.contains(REMOVED));
  }

  static void write(Path file, List<TidemarkMember> members) {
    try {
      Files.write(file, members.stream().map(PeerAddressFile::format).toList());
    } catch (IOException e) {
      throw new UncheckedIOException("failed to write " + file, e);
    }
  }

  private static String format(TidemarkMember member) {
    return member.peerEndpoint().getAuthority()
        + (member.isInitial() ? "" : ADDED)
        + (member.isRemoved() ? REMOVED : "");
  }
}
