package io.tidemark.testkit;

import io.tidemark.clusterconfig.types.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Persists the advertised peer addresses of a cluster with a kept data directory, one per line.
 * Member IDs are derived from the peer URLs, so a reopened cluster must advertise the same
 * addresses although its relays have new ports.
 */
final class PeerAddressFile {
  private PeerAddressFile() {}

  /** Returns the stored addresses, or an empty list for a new cluster. */
  static List<HostPort> read(Path file, int members) {
    if (!Files.exists(file)) {
      return List.of();
    }
    try {
      List<HostPort> peers =
          Files.readAllLines(file).stream()
              .map(line -> HostPort.of(URI.create("http://" + line)))
              .toList();
      if (peers.size() != members) {
        throw new IllegalArgumentException(
            file + " belongs to a cluster of " + peers.size() + " members, not " + members);
      }
      return peers;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to read " + file, e);
    }
  }

  /** Writes the addresses unless the file already exists. */
  static void writeIfAbsent(Path file, List<HostPort> peers) {
    if (Files.exists(file)) {
      return;
    }
    try {
      Files.write(file, peers.stream().map(TidemarkMember::formatAddress).toList());
    } catch (IOException e) {
      throw new UncheckedIOException("failed to write " + file, e);
    }
  }
}
