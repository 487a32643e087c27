package io.tidemark.tools.hooks;

import io.tidemark.common.failpoint.FailpointController;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Obeys gofail's environment variables, {@code GOFAIL_FAILPOINTS} and {@code GOFAIL_HTTP}. */
public final class GofailController implements FailpointController {
  private static final Logger LOG = LoggerFactory.getLogger(GofailController.class);

  @Override
  public void start(Consumer<String> panic) throws IOException {
    FailpointRegistry registry = new FailpointRegistry(panic);
    try {
      for (String unknown :
          registry.setAll(System.getenv().getOrDefault("GOFAIL_FAILPOINTS", ""))) {
        LOG.atWarn()
            .addKeyValue("name", unknown)
            .log("ignored an unknown failpoint in GOFAIL_FAILPOINTS");
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "GOFAIL_FAILPOINTS must be NAME=TERMS[;NAME=TERMS]...: " + e.getMessage(), e);
    }
    String address = System.getenv().getOrDefault("GOFAIL_HTTP", "");
    if (!address.isEmpty()) {
      var unused = FailpointServer.listen(address, registry);
      LOG.atWarn()
          .addKeyValue("address", address)
          .log("failpoints are enabled; any client of this address can crash the member");
    }
  }
}
