package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.testing.CommandArbitraries;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Whatever a write does, the history must give the bytes that applying it produced. */
final class RepeatableResponseProperties {
  @Provide
  Arbitrary<List<List<Command>>> entries() {
    Arbitrary<RequestOp> range = CommandArbitraries.ranges().map(TestRequests::op);
    Arbitrary<RequestOp> txn = CommandArbitraries.txns(1).map(TestRequests::op);
    Arbitrary<TxnRequest> readsAroundWrites =
        Combinators.combine(range, txn, range, txn, range).as(TestRequests::txn);
    return Arbitraries.oneOf(CommandArbitraries.commands(), readsAroundWrites.map(Command.Txn::new))
        .list()
        .ofMinSize(1)
        .ofMaxSize(5)
        .list()
        .ofSize(40);
  }

  @Property(seed = "1", tries = 30)
  void readsTheBytesThatWereApplied(@ForAll("entries") List<List<Command>> entries) {
    Map<RepeatableResponse, ByteString> readable = new IdentityHashMap<>();
    long compactRevision = 0;
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      for (List<Command> commands : entries) {
        List<CommandResult> results = fixture.apply(commands).results();
        try (ReadView view = fixture.store().view()) {
          if (view.compactRevision() != compactRevision) {
            compactRevision = view.compactRevision();
            readable.clear();
          }
          for (int i = 0; i < commands.size(); i++) {
            if (results.get(i) instanceof CommandResult.Success result) {
              var response = RepeatableResponse.of(commands.get(i), result, view);
              if (response != null) {
                readable.put(response, result.response());
              }
            }
          }
          // A member takes its view when any number of further entries have been applied.
          readable.forEach((response, applied) -> assertEquals(applied, response.read(view)));
        }
      }
    }
  }
}
