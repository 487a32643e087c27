package io.tidemark.it.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** A slow watcher: opens a prefix watch through the JSON gateway and never reads the response. */
final class StalledWatchClient implements AutoCloseable {
  private final Socket socket;

  private StalledWatchClient(Socket socket) {
    this.socket = socket;
  }

  /**
   * Opens the watch.
   *
   * @param member the member's client URL
   * @param prefix must end in a slash
   */
  static StalledWatchClient open(URI member, String prefix) {
    String end = prefix.substring(0, prefix.length() - 1) + "0";
    String body =
        "{\"create_request\":{\"key\":\""
            + base64(prefix)
            + "\",\"range_end\":\""
            + base64(end)
            + "\"}}";
    String request =
        "POST /v3/watch HTTP/1.1\r\nHost: member\r\nContent-Length: " + body.length() + "\r\n\r\n";
    try {
      Socket socket = new Socket(member.getHost(), member.getPort());
      socket.getOutputStream().write((request + body).getBytes(StandardCharsets.US_ASCII));
      return new StalledWatchClient(socket);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns this client's address as the member reports it. */
  String address() {
    return "127.0.0.1:" + socket.getLocalPort();
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
