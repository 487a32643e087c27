package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests {@code --host-whitelist} and {@code --cors}. The expected responses are those of etcd
 * 3.4.23.
 */
@Timeout(60)
class HttpAccessPolicyTest {
  private static final String MISDIRECTED =
      "\netcd received your request, but the Host header was unrecognized.\n\n"
          + "To fix this, choose one of the following options:\n"
          + "- Enable TLS, then any HTTPS request will be allowed.\n"
          + "- Add the hostname you want to use to the whitelist in settings.\n"
          + "  - e.g. etcd --host-whitelist \"127.0.0.1\"\n\n"
          + "This requirement has been added to help prevent \"DNS Rebinding\" attacks"
          + " (CVE-2018-5702).\n\n";

  private static SingleMemberCluster server;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    server =
        SingleMemberCluster.start(
            data,
            "--host-whitelist=good.example,::1",
            "--cors=http://a.example:80,http://b.example:80");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /**
   * Sends a request and returns the raw response, with the status line and headers in lower case.
   */
  private static String send(String method, String host, String origin) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", server.member.clientPorts().get(0))) {
      String request =
          method
              + " /version HTTP/1.1\r\nConnection: close\r\nHost: "
              + host
              + (origin.isEmpty() ? "" : "\r\nOrigin: " + origin)
              + "\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String response =
          new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
      int body = response.indexOf("\r\n\r\n");
      return response.substring(0, body).toLowerCase(Locale.ROOT) + response.substring(body);
    }
  }

  @Test
  void rejectsHostNotInWhitelist() throws IOException {
    String response = send("GET", "127.0.0.1:2379", "http://a.example:80");
    assertTrue(response.startsWith("http/1.1 421 misdirected request\r\n"), response);
    assertTrue(response.contains("\r\ncontent-type: text/plain; charset=utf-8\r\n"), response);
    assertFalse(response.contains("access-control"), response);
    assertEquals(MISDIRECTED, response.substring(response.indexOf("\r\n\r\n") + 4));
  }

  @ParameterizedTest
  @ValueSource(strings = {"good.example", "good.example:99", "[::1]:2379"})
  void acceptsWhitelistedHostWithAnyPort(String host) throws IOException {
    assertTrue(send("GET", host, "").startsWith("http/1.1 200 ok\r\n"), host);
  }

  @ParameterizedTest
  @ValueSource(strings = {"good.example.", "evil.good.example", "[::1]", "good.example:1:2", ""})
  void rejectsLookalikeHosts(String host) throws IOException {
    assertTrue(send("GET", host, "").startsWith("http/1.1 421 "), host);
  }

  @Test
  void omitsCorsHeadersForUnlistedOrigin() throws IOException {
    String response = send("GET", "good.example", "http://c.example:80");
    assertTrue(response.startsWith("http/1.1 200 ok\r\n"), response);
    assertFalse(response.contains("access-control"), response);
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET", "OPTIONS"})
  void sendsCorsHeadersForListedOrigin(String method) throws IOException {
    String response = send(method, "good.example", "http://b.example:80");
    assertTrue(response.startsWith("http/1.1 200 ok\r\n"), response);
    assertTrue(
        response.contains("\r\naccess-control-allow-origin: http://b.example:80\r\n"), response);
    assertTrue(
        response.contains("\r\naccess-control-allow-methods: post, get, options, put, delete\r\n"),
        response);
    assertTrue(
        response.contains(
            "\r\naccess-control-allow-headers: accept, content-type, authorization\r\n"),
        response);
  }
}
