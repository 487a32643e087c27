package io.tidemark.it.security.tls;

import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import javax.net.ssl.SSLSocket;

/**
 * A TLS server on a loopback port that poses as a peer and records whether the dialing member
 * accepts its certificate.
 */
final class FakePeer implements AutoCloseable {
  private final Listener listener;
  private final TlsEndpoint endpoint;
  private final CompletableFuture<Boolean> trusted = new CompletableFuture<>();

  FakePeer(TlsEndpoint endpoint) throws IOException {
    this.endpoint = endpoint;
    this.listener = new Listener(this::serve);
  }

  int port() {
    return listener.port();
  }

  /** Blocks until the member has sent either application data or an alert. */
  boolean awaitTrusted() throws InterruptedException, ExecutionException, TimeoutException {
    return trusted.get(TlsEndpoint.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  /**
   * Starts an HTTP CONNECT proxy that routes each tunnel to the fake peer with the requested port.
   * Go cannot be given another hosts file, but it leaves name resolution to the proxy in {@code
   * HTTPS_PROXY}.
   */
  static Listener proxy(IntFunction<FakePeer> peerByPort) throws IOException {
    return new Listener(socket -> {
      String target = readHead(socket.getInputStream()).split(" ", -1)[1];
      socket.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      peerByPort.apply(Integer.parseInt(target.substring(target.indexOf(':') + 1))).serve(socket);
    });
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("incomplete request");
      }
      head.append((char) next);
    }
    return head.toString();
  }

  private void serve(Socket tcp) throws GeneralSecurityException {
    if (trusted.isDone()) {
      return;
    }
    try (SSLSocket socket = endpoint.layer(tcp, false)) {
      if (socket.getInputStream().read() >= 0) {
        trusted.complete(true);
        socket.setSoTimeout(1); // Closing would wait for the member's close_notify.
      }
    } catch (IOException e) {
      // Only a TLS alert means rejection. After any other failure, such as a dial timeout, the
      // member dials again.
      if (String.valueOf(e.getMessage()).contains("Received fatal alert")) {
        trusted.complete(false);
      }
    }
  }

  /**
   * Buffers output until the next read, so that a handshake flight is sent in one write. Otherwise
   * Go may reject the certificate and close the connection while the JDK is still writing records,
   * and the failed write would hide the alert.
   */
  private static final class FlightBufferingSocket extends Socket {
    private final ByteArrayOutputStream flight = new ByteArrayOutputStream();

    @Override
    public OutputStream getOutputStream() {
      return flight;
    }

    @Override
    public InputStream getInputStream() throws IOException {
      OutputStream out = super.getOutputStream();
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          flight.writeTo(out);
          flight.reset();
          return super.read(buffer, offset, length);
        }
      };
    }
  }

  private interface Handler {
    void serve(Socket socket) throws IOException, GeneralSecurityException;
  }

  /** Accepts and serves connections sequentially on a dedicated thread until it is closed. */
  static final class Listener implements AutoCloseable {
    private final ServerSocket server =
        new ServerSocket(0, 1024, InetAddress.getLoopbackAddress()) {
          @Override
          public Socket accept() throws IOException {
            Socket socket = new FlightBufferingSocket();
            implAccept(socket);
            return socket;
          }
        };

    private Listener(Handler handler) throws IOException {
      Thread thread = new Thread(() -> acceptAll(handler), "fake-peer-" + port());
      thread.setDaemon(true);
      thread.start();
    }

    int port() {
      return server.getLocalPort();
    }

    @Override
    public void close() throws IOException {
      server.close();
    }

    private void acceptAll(Handler handler) {
      while (!server.isClosed()) {
        try (Socket socket = server.accept()) {
          socket.setTcpNoDelay(true);
          handler.serve(socket);
        } catch (IOException | GeneralSecurityException e) {
          // The member dials again, or the test times out waiting for a result.
        }
      }
    }
  }
}
