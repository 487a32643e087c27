package io.tidemark.testkit;

import io.tidemark.clusterconfig.types.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What the peer URLs of a cluster say whose data is kept: one address a line. The members' ids
 * follow from them, so they stay when the ports are others.
 */
final class PeerAddressFile {
  private PeerAddressFile() {}

  /** None if the cluster is new. */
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
            file + " is of a cluster of " + peers.size() + " members, not " + members);
      }
      return peers;
    } catch (IOException e) {
      throw new UncheckedIOException("can't read " + file, e);
    }
  }

  /** Nothing happens if they are there already. */
  static void writeIfAbsent(Path file, List<HostPort> peers) {
    if (Files.exists(file)) {
      return;
    }
    try {
      Files.write(file, peers.stream().map(TidemarkMember::formatAddress).toList());
    } catch (IOException e) {
      throw new UncheckedIOException("can't write " + file, e);
    }
  }
}
