package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.Client;
import io.tidemark.testkit.TestCertificates;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Connects to a cluster that requires TLS and a client certificate. */
@Timeout(120)
class SecureClusterTest {
  @RegisterExtension
  static final TidemarkClusterExtension secure =
      new TidemarkClusterExtension(
          TidemarkCluster.builder().withSsl(true).withAdditionalArgs("--client-cert-auth"));

  @Test
  void clientWithACertificateIsServed() throws Exception {
    TestCertificates files = secure.cluster().certificates().orElseThrow();
    try (Client client =
        Client.builder()
            .endpoints(secure.clientEndpoints())
            .sslContext(
                ssl ->
                    ssl.trustManager(files.caFile().toFile())
                        .keyManager(
                            files.clientCertFile().toFile(), files.clientKeyFile().toFile()))
            .build()) {
      assertEquals(
          2,
          client.getKVClient().put(bytes("key"), bytes("value")).get().getHeader().getRevision());
    }
  }
}
