package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Runs the contract against SeaweedFS, and adds the failures that only a remote store has. */
@Tag("long")
final class S3ObjectStoreIT extends ObjectStoreContract {
  @SuppressWarnings("NullAway.Init")
  private static S3Server server;

  private final String prefix = "test/" + UUID.randomUUID();

  @BeforeAll
  static void startServer(@TempDir Path directory) {
    server = S3Server.start(directory);
  }

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.close();
    }
  }

  @AfterEach
  void endOutage() {
    server.resume();
    server.accept();
  }

  @Override
  ObjectStore open(Path directory) {
    return server.open(prefix);
  }

  /** Unlike Amazon S3, SeaweedFS sorts folders by their names without the slash. */
  @Override
  List<String> namesWithSimilarPrefixes() {
    return List.of("a/t/1", "a/t/2", "a/t.2/1", "a/t.3/1", "a/t.4/1", "a/u");
  }

  @Test
  void listingContinuesBeyondOnePage() throws IOException {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < 1010; i++) {
      names.add("log/%04d".formatted(i));
      put(names.get(i), new byte[0]);
    }
    assertEquals(names, names("log/", "", Integer.MAX_VALUE));
    assertEquals(names.subList(3, 1005), names("log/", "log/0002", 1002));
  }

  @Test
  void anInterruptedUploadIsAborted() {
    int before = server.incompleteUploads();
    assertThrows(
        InterruptedIOException.class,
        () ->
            store.put(
                "a/b",
                out -> {
                  out.write(new byte[25 * MIB]);
                  assertEquals(before + 1, server.incompleteUploads());
                  Thread.currentThread().interrupt();
                }));
    assertTrue(Thread.interrupted());
    assertEquals(before, server.incompleteUploads());
  }

  @Test
  void aMissingBucketIsNamed() throws IOException {
    try (ObjectStore missing = ObjectStore.open("s3://missing/p?endpoint=" + server.endpoint())) {
      assertEquals(
          "cannot list s3://missing/p/a/: NoSuchBucket; create the bucket, or correct the URL",
          failure(() -> missing.list("a/", "", 1)));
    }
  }

  @Test
  void wrongCredentialsAreReported() {
    System.setProperty(S3Server.SECRET_PROPERTY, "wrong");
    try {
      assertEquals(
          "cannot write "
              + url("a/b")
              + ": SignatureDoesNotMatch; check the credentials and their permissions",
          failure(() -> put("a/b", random(1))));
    } finally {
      System.setProperty(S3Server.SECRET_PROPERTY, S3Server.SECRET);
    }
  }

  @Test
  void resetConnectionsFailCallsUntilTheServerIsBack() throws IOException {
    byte[] bytes = random(32 * MIB);
    put("a/b", bytes);
    try (InputStream in = store.get("a/b")) {
      server.refuse();
      assertTrue(failure(in::readAllBytes).startsWith("cannot read " + url("a/b") + ": "));
    }
    assertTrue(failure(() -> store.delete("a/b")).startsWith("cannot delete " + url("a/b") + ": "));
    server.accept();
    assertArrayEquals(bytes, read("a/b"));
  }

  @Test
  void aHungServerFailsEveryKindOfCall() throws Exception {
    put("a/large", random(32 * MIB));
    String timedOut = ": the request timed out; check the endpoint and the network";
    try (InputStream in = store.get("a/large")) {
      CountDownLatch paused = new CountDownLatch(1);
      CompletableFuture<String> upload =
          failureInBackground(() ->
              store.put(
                  "a/b",
                  out -> {
                    out.write(new byte[25 * MIB]);
                    server.pause();
                    paused.countDown();
                    out.write(new byte[25 * MIB]); // more than the socket buffers hold
                  }));
      assertTrue(paused.await(30, TimeUnit.SECONDS));
      CompletableFuture<String> download = failureInBackground(in::readAllBytes);
      CompletableFuture<String> listing = failureInBackground(() -> store.list("a/", "", 1));
      // A part has 15 seconds and one for each of its 24 MiB, and the abort has 2.
      CompletableFuture.allOf(upload, download, listing).get(49, TimeUnit.SECONDS);
      assertEquals("cannot write " + url("a/b") + timedOut, upload.join());
      assertEquals("cannot read " + url("a/large") + ": Read timed out", download.join());
      assertEquals("cannot list " + url("a/") + timedOut, listing.join());
    }
    server.resume();
    assertEquals(List.of("a/large"), names("a/", "", 10));
  }

  @Test
  void anInterruptEndsACallToAHungServer() throws Exception {
    server.pause();
    CompletableFuture<Thread> caller = new CompletableFuture<>();
    CompletableFuture<String> upload =
        failureInBackground(() -> store.put("a/b", out -> caller.complete(Thread.currentThread())));
    Thread thread = caller.get(30, TimeUnit.SECONDS);
    Await.until(
        "the call to block",
        Duration.ofSeconds(5),
        () -> thread.getState() == Thread.State.WAITING);
    thread.interrupt();
    assertEquals("cannot write " + url("a/b") + ": interrupted", upload.get(5, TimeUnit.SECONDS));
  }

  private String url(String name) {
    return "s3://" + S3Server.BUCKET + "/" + prefix + "/" + name;
  }

  private static String failure(Executable call) {
    return String.valueOf(assertThrows(IOException.class, call).getMessage());
  }

  private static CompletableFuture<String> failureInBackground(Executable call) {
    return CompletableFuture.supplyAsync(() -> failure(call), task -> new Thread(task).start());
  }
}
