package io.tidemark.statemachine.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LeaseTableTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 6, 100})
  void resultsDoNotDependOnTheSizeOfTheCache(int cached, @TempDir Path directory) {
    Random random = new Random(1);
    Map<Long, Lease> model = new HashMap<>();
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      LeaseTable table = LeaseTable.load(store, cached);
      for (int index = 1; index <= 500; index++) {
        try (WriteTxn txn = store.begin(1, index)) {
          LeaseTxn leases = new LeaseTxn(txn, index, table);
          for (int command = 0; command < 3; command++) {
            long id = 1 + random.nextLong(10);
            assertEquals(model.get(id), leases.find(id));
            if (!model.containsKey(id)) {
              leases.grant(id, id);
              model.put(id, new Lease(id, index, Lease.NO_CHECKPOINT));
            } else if (random.nextBoolean()) {
              Lease lease = Objects.requireNonNull(model.get(id));
              leases.checkpoint(
                  CheckpointLeasesRequest.Checkpoint.newBuilder()
                      .setId(id)
                      .setGrantIndex(lease.grantIndex())
                      .setMillis(index)
                      .build());
              model.put(id, lease.withCheckpoint(index));
            } else {
              leases.revoke(id, false);
              model.remove(id);
            }
            txn.finishCommand();
          }
          txn.commit();
          leases.publish();
        }
        if (index % 50 == 0) {
          table = LeaseTable.load(store, cached);
        }
        Map<Long, Lease> visited = new HashMap<>();
        table.forEach(visited::put);
        assertEquals(model, visited);
        assertEquals(model.size(), table.size());
        for (long id = 1; id <= 10; id++) {
          assertEquals(model.get(id), table.find(id));
        }
      }
    }
  }
}
