package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.server.logging.JulBridge;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Filter;
import java.util.logging.LogManager;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

/** An unshaded member shares gRPC's loggers with the application. */
class ApplicationLoggingTest {
  @Test
  void applicationKeepsItsOwnGrpcRecordsAndFilter() throws InterruptedException {
    Logger logger = Logger.getLogger("io.grpc.netty.NettyServerHandler");
    Filter original = logger.getFilter();
    List<String> seen = new CopyOnWriteArrayList<>();
    logger.setFilter(entry -> !seen.add(entry.getMessage()));
    try {
      JulBridge.installEmbedded();
      JulBridge.installEmbedded();
      Thread member = DaemonThreads.create("tidemark-a-io", () -> logger.info("member"));
      member.start();
      member.join();
      logger.info("application");
      assertEquals(List.of("application"), seen);
    } finally {
      logger.setFilter(original);
    }
  }

  /** Fails if an upgrade renames a class whose logger the bridge knows by name. */
  @Test
  void filteredLoggersAreNamedAfterExistingClasses() throws ClassNotFoundException {
    JulBridge.installEmbedded();
    List<String> filtered =
        Collections.list(LogManager.getLogManager().getLoggerNames()).stream()
            .filter(name -> Logger.getLogger(name).getFilter() != null)
            .toList();
    assertTrue(filtered.contains("io.grpc.netty.NettyServerHandler"), filtered.toString());
    for (String name : filtered) {
      Class.forName(name.replace(".connections", ""), false, JulBridge.class.getClassLoader());
    }
  }
}
