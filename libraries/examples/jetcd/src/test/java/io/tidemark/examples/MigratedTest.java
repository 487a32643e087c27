package io.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.Client;
import io.tidemark.testkit.compat.EtcdClusterExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A test for jetcd-test, of which only the import of the extension has changed. */
class MigratedTest {
  @RegisterExtension
  static final EtcdClusterExtension cluster = EtcdClusterExtension.builder().withNodes(1).build();

  @Test
  void listsItsMember() throws Exception {
    try (Client client = Client.builder().target("cluster://" + cluster.clusterName()).build()) {
      assertEquals(
          "etcd0", client.getClusterClient().listMember().get().getMembers().get(0).getName());
    }
  }
}
