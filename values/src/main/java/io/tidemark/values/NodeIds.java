package io.tidemark.values;

import io.tidemark.values.Node.Fields;
import io.tidemark.values.Node.Items;
import io.tidemark.values.Node.Text;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Numbers nodes so that equal ones get the same number. Each node is read once, whereas {@code
 * equals} would read it again for each of its ancestors and of its candidates in a list. The maps
 * have strings as keys, which stay fast if their hashes collide. Not thread-safe.
 */
final class NodeIds {
  private final Map<Node, Integer> byNode = new IdentityHashMap<>();
  private final Map<String, Integer> bySignature = new HashMap<>();
  private final Meter meter;

  NodeIds(Meter meter) {
    this.meter = meter;
  }

  int of(Node node) {
    Integer id = byNode.get(node);
    if (id == null) {
      id = of(signature(node));
      byNode.put(node, id);
    }
    return id;
  }

  /** Numbers a string that begins with a letter for its kind. */
  int of(String signature) {
    meter.work(1);
    return bySignature.computeIfAbsent(
        signature,
        added -> {
          meter.reserveHeap(ParseBudget.NODE_BYTES / 2 + 2L * added.length());
          return bySignature.size();
        });
  }

  private String signature(Node node) {
    StringBuilder text = new StringBuilder();
    if (node instanceof Fields object) {
      text.append('F');
      object
          .fields()
          .forEach((name, value) ->
              text.append(of("N" + name)).append(':').append(of(value)).append(','));
    } else if (node instanceof Items list) {
      text.append('I');
      list.items().forEach(item -> text.append(of(item)).append(','));
    } else if (node instanceof Node.Hidden hidden) {
      text.append('H').append(of(hidden.content()));
    } else if (node instanceof Text string) {
      text.append('T').append(string.text());
    } else {
      text.append('L').append(YamlPrinter.scalar(node));
    }
    return text.toString();
  }
}
