package io.tidemark.raftcore.datadir;

import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Members in a small file: a line each, the id in hexadecimal, a blank, and the peer URLs. */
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
   * Reads such lines. The members have their ids for names.
   *
   * @param file for the message
   * @throws IOException if they are something else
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
      throw new IOException(file + " isn't readable", e);
    }
    return members;
  }
}
