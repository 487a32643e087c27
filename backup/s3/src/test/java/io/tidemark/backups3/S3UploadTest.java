package io.tidemark.backups3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tidemark.backup.storage.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.utils.Md5Utils;

@Tag("slow")
final class S3UploadTest {
  private static final int MIB = 1 << 20;
  private static final Map<String, String> PROPERTIES =
      Map.of(
          "aws.accessKeyId", "dummy",
          "aws.secretAccessKey", "dummy",
          "aws.disableEc2Metadata", "true");

  private final List<Integer> sizes = new CopyOnWriteArrayList<>();
  private final ByteArrayOutputStream received = new ByteArrayOutputStream();
  private final AtomicBoolean failNextUpload = new AtomicBoolean();

  @SuppressWarnings("NullAway.Init") // set by startServer()
  private HttpServer server;

  @BeforeEach
  void startServer() throws IOException {
    PROPERTIES.forEach(System::setProperty);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::respondLikeALockedBucket);
    server.start();
  }

  @AfterEach
  void stopServer() {
    server.stop(0);
    PROPERTIES.keySet().forEach(System::clearProperty);
  }

  @Test
  void theBufferTakesAnEighthOfASmallHeap() {
    assertEquals(5 * MIB, S3Upload.bufferCapacity(16 * MIB));
    assertEquals(12 * MIB, S3Upload.bufferCapacity(96 * MIB));
    assertEquals(24 * MIB, S3Upload.bufferCapacity(186 * MIB));
    assertEquals(24 * MIB, S3Upload.bufferCapacity(Long.MAX_VALUE));
  }

  @Test
  void everyUploadHasAChecksumAndAllPartsButTheLastHaveOneSize() throws IOException {
    int large = S3Upload.bufferCapacity(Runtime.getRuntime().maxMemory());
    assertUploadsAs(0);
    assertUploadsAs(5 * MIB);
    assertUploadsAs(5 * MIB, 1);
    assertUploadsAs(5 * MIB, 5 * MIB);
    assertUploadsAs(large, 5 * MIB + 1);
  }

  @Test
  void aRetrySendsTheSameBytes() throws IOException {
    failNextUpload.set(true);
    assertUploadsAs(5 * MIB, 100_000);
  }

  private void assertUploadsAs(Integer... expectedSizes) throws IOException {
    byte[] bytes = new byte[List.of(expectedSizes).stream().mapToInt(size -> size).sum()];
    new Random(bytes.length).nextBytes(bytes);
    sizes.clear();
    received.reset();
    try (ObjectStore store =
        ObjectStore.open(
            "s3://bucket?endpoint=http://127.0.0.1:" + server.getAddress().getPort())) {
      store.put(
          "a/b",
          out -> {
            for (int offset = 0; offset < bytes.length; offset += 100_003) {
              out.write(bytes, offset, Math.min(100_003, bytes.length - offset));
            }
          });
    }
    assertEquals(List.of(expectedSizes), sizes);
    assertArrayEquals(bytes, received.toByteArray());
  }

  private void respondLikeALockedBucket(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      if (!exchange.getRequestMethod().equals("PUT")) {
        byte[] xml = "<Result><UploadId>1</UploadId></Result>".getBytes(UTF_8);
        exchange.sendResponseHeaders(200, xml.length);
        exchange.getResponseBody().write(xml);
      } else if (failNextUpload.getAndSet(false)) {
        exchange.sendResponseHeaders(500, -1);
      } else if (Md5Utils.md5AsBase64(body)
          .equals(exchange.getRequestHeaders().getFirst("Content-MD5"))) {
        sizes.add(body.length);
        received.write(body);
        exchange.sendResponseHeaders(200, -1);
      } else {
        exchange.sendResponseHeaders(400, -1);
      }
    }
  }
}
