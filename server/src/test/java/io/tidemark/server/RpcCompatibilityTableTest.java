package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.tidemark.server.testing.EmptyRpcs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests that the RPC table in {@code docs/reference/compatibility.md} lists every RPC of the
 * protocol exactly once.
 */
class RpcCompatibilityTableTest {
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(\\w+/\\w+)` \\| (same|differs|ours|absent) \\|");

  @Test
  void everyRpcHasARowInCompatibilityTable() throws IOException {
    Map<String, String> rows = new TreeMap<>();
    ROW.matcher(Files.readString(Path.of("../docs/reference/compatibility.md")))
        .results()
        .forEach(row -> assertEquals(null, rows.put(row.group(1), row.group(2)), row.group(1)));
    Map<String, String> expected = new TreeMap<>();
    EmptyRpcs.SERVICES.forEach(service -> expect(service, expected));
    rows.replaceAll((call, support) -> support.equals("differs") ? "same" : support);
    rows.values().removeIf("absent"::equals);
    assertEquals(expected, rows);
  }

  private static void expect(ServiceDescriptor service, Map<String, String> expected) {
    String name = service.getName().substring(service.getName().lastIndexOf('.') + 1);
    String support = service.getName().startsWith("tidemarkpb.") ? "ours" : "same";
    for (MethodDescriptor<?, ?> method : service.getMethods()) {
      expected.put(name + "/" + method.getBareMethodName(), support);
    }
  }
}
