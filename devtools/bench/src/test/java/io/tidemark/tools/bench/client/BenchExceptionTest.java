package io.tidemark.tools.bench.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

final class BenchExceptionTest {
  @Test
  void descriptionsContainNoClassNames() {
    Status refused =
        Status.UNAVAILABLE
            .withDescription("io exception")
            .withCause(new IOException(new ConnectException("Connection refused")));
    assertEquals(
        "UNAVAILABLE: io exception (Connection refused)",
        BenchException.describe(new ExecutionException(refused.asRuntimeException())));
    assertEquals(
        "timed out",
        BenchException.describe(new ExecutionException(new BenchException("timed out"))));
    assertEquals(
        "/a/b.html: no such file or directory",
        BenchException.describe(new NoSuchFileException("/a/b.html")));
  }
}
