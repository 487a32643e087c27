package io.tidemark.ctl.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

final class RpcErrorFormatterTest {
  @Test
  void failedHandshakeShowsItsCauseWithoutThePipeline() {
    Status status =
        Status.UNAVAILABLE
            .withDescription("io exception\nChannel Pipeline: [SslHandler#0, TailContext#0]")
            .withCause(new SSLHandshakeException("certificate signed by unknown authority"));
    assertEquals(
        "io exception (certificate signed by unknown authority)",
        RpcErrorFormatter.message(status.asRuntimeException()));
  }
}
