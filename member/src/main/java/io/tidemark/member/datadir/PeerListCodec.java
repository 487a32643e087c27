package io.tidemark.member.datadir;

import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Encodes a member list as text, one line per member: the hexadecimal ID, a space, and the
 * comma-separated peer URLs.
 */
final class PeerListCodec {
  private PeerListCodec() {}

  static String format(List<PeerInfo> members) {
    StringBuilder text = new StringBuilder();
    for (PeerInfo member : members) {
      text.append(Long.toHexString(member.id()))
          .append(' ')
          .append(member.peerUrls().stream().map(URI::toString).collect(Collectors.joining(",")))
          .append('\n');
    }
    return text.toString();
  }

  /**
   * Parses a member list. The name of each member is set to its ID.
   *
   * @param file the source of the lines, for the error message
   * @throws IOException if a line is malformed
   */
  static List<PeerInfo> parse(Path file, List<String> lines) throws IOException {
    List<PeerInfo> members = new ArrayList<>();
    try {
      for (String line : lines) {
        String[] fields = line.split(" ", -1);
        members.add(
            new PeerInfo(
                Long.parseUnsignedLong(fields[0], 16),
                fields[0],
                Arrays.stream(fields[1].split(",", -1)).map(URI::create).toList()));
      }
    } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
      throw new IOException(file + " contains a malformed member list", e);
    }
    return members;
  }
}
