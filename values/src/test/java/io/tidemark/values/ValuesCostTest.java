package io.tidemark.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks on seeded random values that decoding and comparing cost what their size warrants. */
final class ValuesCostTest {
  private static final int MAX_LINES = 400;
  private static final com.sun.management.ThreadMXBean THREADS =
      ManagementFactory.getPlatformMXBean(com.sun.management.ThreadMXBean.class);

  private final long seed = Long.getLong("it.seed", 1);
  private final Random random = new Random(seed);

  enum Shape {
    LONG_NAMES,
    SIMILAR_LINES,
    MANY_TEXTS,
    SIMILAR_ITEMS,
    COLLIDING_ITEMS,
    DEEP,
    PROTOBUF,
    DAMAGED_PROTOBUF,
    BYTES
  }

  private static final class Counter implements Meter {
    long steps;

    @Override
    public void work(long count) {
      steps += count;
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void workAndAllocationGrowNoFasterThanTheValues(Shape shape) {
    new Values(Meter.NONE, false).diff(value(shape, 1), value(shape, 1), 1); // loads the schema
    for (int scale : new int[] {2, 20, 200}) {
      ByteString before = value(shape, scale);
      ByteString after = value(shape, scale);
      Counter counter = new Counter();
      Values values = new Values(counter, false);

      long start = THREADS.getCurrentThreadAllocatedBytes();
      List<List<Line>> results =
          List.of(
              values.diff(before, after, MAX_LINES),
              values.diff(null, after, MAX_LINES),
              values.kubernetesObject(after, MAX_LINES));
      long allocated = THREADS.getCurrentThreadAllocatedBytes() - start;

      long bytes = before.size() + after.size();
      String cost =
          "seed %d: %d bytes took %d steps and allocated %d"
              .formatted(seed, bytes, counter.steps, allocated);
      assertTrue(counter.steps <= 200_000 + 20 * bytes, cost);
      // Two bytes of protobuf make a field, which has its own decoder, maps and lines.
      assertTrue(
          allocated <= 8_000_000 + (shape.name().endsWith("PROTOBUF") ? 2_500 : 1_000) * bytes,
          cost);
      for (List<Line> lines : results) {
        assertTrue(lines.size() <= MAX_LINES + 1, cost);
        lines.forEach(line ->
            assertTrue(
                StandardCharsets.UTF_8.newEncoder().canEncode(line.text()), "half a character"));
      }
    }
  }

  /** A sorted map compares a name with each of the others, so it must not read all of it. */
  @Test
  void onlyNamesOfAFieldNumbersLengthSortAsNumbers() {
    List<String> names = List.of("1".repeat(10), "a", "2", "10");
    assertEquals(names, names.stream().sorted(Node.FIELD_ORDER).toList());
  }

  @Test
  void meterCanEndTheWork() {
    Counter counter = new Counter();
    Meter cancelling =
        new Meter() {
          @Override
          public void work(long steps) {
            counter.work(steps);
            if (counter.steps > 50_000) {
              throw new CancellationException();
            }
          }
        };
    ByteString before = value(Shape.MANY_TEXTS, 200);
    ByteString after = value(Shape.MANY_TEXTS, 200);
    assertThrows(
        CancellationException.class, () -> new Values(cancelling, false).diff(before, after, 1));
    assertTrue(counter.steps < 60_000);
  }

  @Test
  void dataOfASecretShowsOnlyOnRequest() {
    IntFunction<ByteString> json =
        i ->
            ByteString.copyFromUtf8(
                "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"data\":{\"password\":\"PRIVATE%d\"},\"metadata\":{\"annotations\":{\"copy\":\"PRIVATE\"}}}"
                    .formatted(i));
    ByteString protobuf =
        object("Secret", field(2, field(1, text("password")).concat(field(2, text("PRIVATE")))));
    List<ByteString> secrets =
        List.of(
            json.apply(1),
            json.apply(2),
            protobuf,
            protobuf.concat(text("\017")),
            text("apiVersion: v1\ndata:\n  a: PRIVATE\nkind: Secret\n"),
            text("\0DdataAaGPRIVATEDkindFSecret"),
            text("{\"data\":[\"PRIVATE\"," + join(60_000, i -> "0") + "],\"kind\": \"Secret\"}"));
    Values values = new Values(Meter.NONE, false);
    for (ByteString secret : secrets) {
      assertTrue(values.isSecret(secret));
      String shown =
          values.kubernetesObject(secret, MAX_LINES) + "" + values.diff(null, secret, MAX_LINES);
      for (ByteString other : List.of(json.apply(3), protobuf, text("text"), text("[1]"))) {
        shown += values.diff(secret, other, MAX_LINES) + "" + values.diff(other, secret, MAX_LINES);
      }
      for (String encoded : List.of("PRIV", "VATE", "UFJJVkFURQ", "50 52 49")) {
        assertFalse(shown.contains(encoded), shown);
      }
    }
    assertEquals(
        List.of("data:", "  password: (hidden)", "  password: (hidden)"),
        values.diff(json.apply(1), json.apply(2), MAX_LINES).stream().map(Line::text).toList());
    assertTrue(
        new Values(Meter.NONE, true).diff(null, protobuf, 10).toString().contains("UFJJVkFURQ"));
    assertFalse(values.isSecret(object("ConfigMap", ByteString.EMPTY)));
  }

  private ByteString value(Shape shape, int scale) {
    return switch (shape) {
      case LONG_NAMES ->
          text(
              "{\""
                  + "1".repeat(2_000 * scale)
                  + "\":0,"
                  + join(100 * scale, i -> "\"%d\":%d".formatted(i, random.nextInt(2)))
                  + "}");
      case SIMILAR_LINES ->
          text(
              join(
                  10 * scale,
                  i ->
                      "x"
                          + "😀".repeat(random.nextInt(8) == 0 ? 600 : 20)
                          + random.nextInt(1000)
                          + "\n"));
      case MANY_TEXTS ->
          text(
              "["
                  + join(
                      scale / 2 + 1,
                      i ->
                          "{\"name\":\"%d\",\"text\":\"%s\"}"
                              .formatted(i, join(1_500, j -> random.nextInt(99) + "\\n")))
                  + "]");
      case SIMILAR_ITEMS ->
          text("[" + join(20 * scale, i -> "[0,0,0,0,0,0," + random.nextInt(9999) + "]") + "]");
      case COLLIDING_ITEMS ->
          text(
              "["
                  + join(
                      50 * scale,
                      i -> "\"" + join(14, j -> random.nextBoolean() ? "Aa" : "BB") + "\"")
                  + "]");
      case DEEP ->
          text(
              "[".repeat(60)
                  + join(200 * scale, i -> "0")
                  + ","
                  + random.nextInt()
                  + "]".repeat(60));
      case PROTOBUF -> object(random.nextBoolean() ? "Pod" : "Unknown", message(100 * scale, 0));
      case DAMAGED_PROTOBUF -> {
        byte[] bytes = object("Pod", message(100 * scale, 0)).toByteArray();
        random.ints(3, 0, bytes.length).forEach(i -> bytes[i] = (byte) random.nextInt());
        yield ByteString.copyFrom(bytes);
      }
      case BYTES -> {
        byte[] bytes = new byte[2_000 * scale];
        random.ints(scale * 40L, 0, bytes.length).forEach(i -> bytes[i] = -1);
        yield ByteString.copyFrom(bytes);
      }
    };
  }

  private ByteString message(int fields, int depth) {
    ByteString message = ByteString.EMPTY;
    for (int left = fields; left > 0; ) {
      int inner = depth > 20 ? 0 : random.nextInt(left);
      ByteString value = inner == 0 ? ByteString.EMPTY : message(inner, depth + 1);
      message = message.concat(field(1 + random.nextInt(12), value));
      left -= inner + 1;
    }
    return message;
  }

  private static ByteString object(String kind, ByteString body) {
    ByteString type = field(1, text("v1")).concat(field(2, text(kind)));
    // A stored value is one array, not a rope.
    return ByteString.copyFrom(
        text("k8s\0").concat(field(1, type)).concat(field(2, body)).toByteArray());
  }

  private static ByteString field(int number, ByteString value) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(number, value)
        .build()
        .toByteString();
  }

  private static String join(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
