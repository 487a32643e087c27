package io.tidemark.server.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;

/** A minimal WebSocket client that writes raw frames and reads only on demand. */
public final class RawWebSocket implements AutoCloseable {
  public static final int FINAL = 0x80;
  public static final int CONTINUATION = 0;
  public static final int TEXT = 1;
  public static final int BINARY = 2;
  public static final int CLOSE = 8;
  public static final int PING = 9;

  private final Socket socket;
  private final DataInputStream in;
  private final StringBuilder head = new StringBuilder();

  /**
   * Connects and sends the opening handshake from RFC 6455, section 1.3, with the given additional
   * header lines.
   */
  public RawWebSocket(int port, String path, String... headers) throws IOException {
    socket = new Socket("127.0.0.1", port);
    socket.setSoTimeout(20_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    StringBuilder request = new StringBuilder("GET " + path + " HTTP/1.1\r\nHost: a\r\n");
    for (String header : headers) {
      request.append(header).append("\r\n");
    }
    request.append(
        "Connection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
    write(request.toString().getBytes(UTF_8));
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readUnsignedByte());
    }
  }

  /** Returns the status line and headers of the handshake response. */
  public String head() {
    return head.toString();
  }

  public void send(String text) throws IOException {
    write(frame(FINAL | TEXT, text));
  }

  public void write(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  /** Returns a frame whose masking key is zero. */
  public static byte[] frame(int firstByte, String text) {
    byte[] payload = text.getBytes(UTF_8);
    int length = payload.length;
    int lengthBytes = length < 126 ? 0 : length < 65_536 ? 2 : 8;
    ByteBuffer frame = ByteBuffer.allocate(6 + lengthBytes + length).put((byte) firstByte);
    switch (lengthBytes) {
      case 0 -> frame.put((byte) (0x80 | length));
      case 2 -> frame.put((byte) 0xfe).putShort((short) length);
      default -> frame.put((byte) 0xff).putLong(length);
    }
    return frame.putInt(0).put(payload).array();
  }

  /** Returns the next text message, {@code pong <payload>}, {@code close <code>} or {@code EOF}. */
  public String read() throws IOException {
    int first = in.read();
    if (first < 0) {
      return "EOF";
    }
    byte[] payload = readPayload();
    if (first == TEXT) {
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      text.write(payload);
      do {
        first = in.readUnsignedByte();
        text.write(readPayload());
      } while (first == 0);
      if (first != FINAL) {
        throw new IOException("unexpected frame " + first + " in a fragmented message");
      }
      return text.toString(UTF_8);
    }
    return switch (first) {
      case FINAL | TEXT -> new String(payload, UTF_8);
      case FINAL | CLOSE ->
          payload.length == 0 ? "close" : "close " + ByteBuffer.wrap(payload).getShort();
      case FINAL | 10 -> "pong " + new String(payload, UTF_8);
      default -> throw new IOException("unexpected frame " + first);
    };
  }

  private byte[] readPayload() throws IOException {
    int length = in.readUnsignedByte();
    return in.readNBytes(
        length == 126 ? in.readUnsignedShort() : length == 127 ? (int) in.readLong() : length);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
