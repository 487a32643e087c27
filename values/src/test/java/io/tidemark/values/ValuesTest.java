package io.tidemark.values;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ValuesTest {
  private static final int MAX_LINES = 400;
  private static final Values VALUES = new Values(Meter.NONE, true);

  /** The files are the value that kube-apiserver 1.34 stored, and what kubectl then printed. */
  @Test
  void aDeploymentReadsAsInKubectl() throws IOException {
    String expected =
        resource("deployment.yaml")
            .toStringUtf8()
            .replaceFirst("  resourceVersion: .*\n", "") // it is the revision, and is not stored
            .replace("status: {}\n", "")
            .replace("'", "\"");
    assertEquals(expected, show(resource("deployment.bin")));
  }

  @Test
  void zeroIsShownWhereItIsASetting() {
    assertEquals(
        """
         spec:
        -  replicas: 3
        +  replicas: 0
        -status:
        -  readyReplicas: 3
        -  replicas: 3
        """,
        diff(deployment(3), deployment(0)));
  }

  private static ByteString deployment(int replicas) {
    return object(
        "apps/v1",
        "Deployment",
        field(2, field(1, replicas), field(7, 0)),
        field(3, field(2, replicas), field(7, replicas)));
  }

  @Test
  void unknownKindsAndFieldsHaveNumbers() {
    ByteString metadata = field(1, field(1, text("web")), field(99, 1));
    ByteString spec =
        field(
            2,
            field(1, 0),
            field(10, text("a")),
            field(10, text("b")),
            field(3, ByteString.fromHex("ff")));
    assertEquals(
        """
        apiVersion: apps.example.com/v1
        kind: Deployment
        metadata:
          name: web
          99: 1
        2:
          1: 0
          3: 0xff
          10:
          - a
          - b
        """,
        show(object("apps.example.com/v1", "Deployment", metadata, spec)));
  }

  @Test
  void aCustomResourceIsShownWithoutItsManagedFields() {
    String json =
        "{\"kind\":\"A\",\"apiVersion\":\"b/v1\",\"metadata\":{\"managedFields\":[%d],\"name\":\"c\"}}";
    assertEquals(
        "apiVersion: b/v1\nkind: A\nmetadata:\n  name: c\n", show(text(json.formatted(1))));
    assertEquals(
        "#only managedFields or empty fields have changed\n",
        diff(json.formatted(1), json.formatted(2)));
    assertEquals("", show(text("{\"kind\":\"A\"}")));
  }

  @Test
  void anEncryptedValueSaysSo() {
    ByteString secret = text("k8s:enc:kms:v2:plugin:").concat(ByteString.fromHex("ff00"));
    String note =
        "the value is encrypted by the Kubernetes API server (kms), so only kubectl can show it\n";
    assertEquals(note, show(secret));
    assertEquals("#" + note, diff(null, secret));
    assertEquals("#" + note, diff(deployment(1), secret));
    assertEquals("#" + note, diff(secret, secret.concat(text("x"))));
  }

  @Test
  void jsonIsComparedByField() {
    assertEquals(
        """
        -big: 12345678901234567890
        +big: 12345678901234567891
         db:
        -  host: db1
        +  host: db2
        -  pool: 20
        +  pool: "20"
        +new:
        +- - 1
        +- a: null
        +  b: {}
         servers:
        +- name: first
         - name: b
           ports:
        -  - 2
        +  - 4
        """,
        diff(
            """
            {"same":1,"db":{"pool":20,"host":"db1"},"big":12345678901234567890,
             "servers":[{"name":"a"},{"name":"b","ports":[1,2,3]}]}\
            """,
            """
            {"db":{"host":"db2","pool":"20"},"same":1,"big":12345678901234567891,"new":[[1],{"a":null,"b":{}}],
             "servers":[{"name":"first"},{"name":"a"},{"name":"b","ports":[1,4,3]}]}\
            """));
    assertEquals(
        "#only the formatting or the order of fields has changed\n",
        diff("{\"a\":1,\"b\":2}", "{\"b\":2, \"a\":1}"));
    assertEquals(
        "-{\"a\":1,\"a\":3}\n+{\"a\":2,\"a\":3}\n", diff("{\"a\":1,\"a\":3}", "{\"a\":2,\"a\":3}"));
  }

  @Test
  void textIsComparedByLine() {
    String before =
        IntStream.rangeClosed(1, 20).mapToObj(i -> i + "\n").collect(Collectors.joining());
    assertEquals(
        """
         1
        -2
        +two
         3
         4
        #from line 18
         18
         19
        -20
        """,
        diff(before, before.replace("\n2\n", "\ntwo\n").replace("20\n", "")));
    assertEquals(" a\n+\n", diff("a", "a\n"));
    assertEquals("+a\n", diff("", "a"));
    assertEquals("#the value has not changed\n", diff("a", "a"));
  }

  @Test
  void bytesAreComparedByRow() {
    ByteString same = ByteString.copyFrom(new byte[0x10000]).concat(ByteString.fromHex("ff"));
    assertEquals(
        "-010000  ff 61" + " ".repeat(44) + ".a\n+010000  ff 62" + " ".repeat(44) + ".b\n",
        diff(same.concat(text("a")), same.concat(text("b"))));
  }

  /** Wherever one character of a value of any size and kind changes, the diff shows it. */
  @Test
  void aSmallChangeIsNeverCutOff() {
    for (String unit : List.of("x", "x\n", "1,")) {
      for (int count : List.of(0, 60, 3_000, 200_000)) {
        for (String form : List.of("%s", "{\"a\":\"%s\"}", "[%s1]")) {
          String filler = unit.repeat(count);
          String shown =
              diff(
                  form.formatted(filler + "77," + filler), form.formatted(filler + "88," + filler));
          assertTrue(shown.contains("77") && shown.contains("88") && shown.length() < 1_000, shown);
        }
      }
    }
  }

  /** Neither a long line, nor many lines, nor many bytes between two changes hide one of them. */
  @Test
  void twoDistantChangesAreBothShown() {
    String numbers =
        IntStream.range(0, 10_000).mapToObj(i -> i + ",\n").collect(Collectors.joining());
    for (String filler : List.of(numbers, numbers.replace("\n", ""))) {
      for (ByteString start : List.of(text(""), text("["), ByteString.fromHex("ff"))) {
        String shown =
            diff(
                start.concat(text("\"A\"," + filler + "\"B\"]")),
                start.concat(text("\"C\"," + filler + "\"D\"]")));
        for (String changed : List.of("A", "B", "C", "D")) {
          assertTrue(shown.contains(changed), shown);
        }
        assertFalse(shown.contains("more"), shown);
      }
    }
  }

  @Test
  void theOldLinesLeaveRoomForTheNewOnes() {
    assertEquals(
        "-a\n".repeat(200) + "#19800 more lines\n" + "+b\n".repeat(199) + "#19801 more lines\n",
        diff("a\n".repeat(20_000), "b\n".repeat(20_000)));
  }

  /** An absent selector matches nothing, and an empty one everything. */
  @Test
  void anEmptyLabelSelectorIsShown() {
    assertEquals(
        "+spec:\n+  selector: {}\n",
        diff(
            object("policy/v1", "PodDisruptionBudget", field(2)),
            object("policy/v1", "PodDisruptionBudget", field(2, field(2)))));
  }

  @Test
  void theHeapEstimateDependsOnTheNumberOfFields() {
    long[] reserved = {0};
    Values counting =
        new Values(
            new Meter() {
              @Override
              public void reserveHeap(long bytes) {
                reserved[0] += bytes;
              }
            },
            true);
    ByteString value = text("{\"a\":\"" + "x".repeat(99_992) + "\"}");
    assertEquals(1, counting.diff(null, value, MAX_LINES).size());
    assertEquals(8 * 100_000 + 2 * ParseBudget.NODE_BYTES, reserved[0]);
  }

  /** Applying the diff of two lists to the first gives the second. */
  @Test
  void editsTransformAList() {
    Random random = new Random(1);
    for (int round = 0; round < 2_000; round++) {
      List<Integer> before = random.ints(random.nextInt(12), 0, 4).boxed().toList();
      List<Integer> after = random.ints(random.nextInt(12), 0, 4).boxed().toList();
      List<Integer> result = new ArrayList<>();
      int next = 0;
      for (Edits.Edit edit : new Edits(Meter.NONE, Integer.MAX_VALUE).between(before, after)) {
        result.addAll(before.subList(next, edit.from()));
        assertEquals(edit.newFrom(), result.size());
        result.addAll(after.subList(edit.newFrom(), edit.newTo()));
        next = edit.to();
      }
      result.addAll(before.subList(next, before.size()));
      assertEquals(after, result);
      assertFalse(diff(before.toString(), after.toString()).isEmpty());
    }
  }

  @Test
  @Tag("slow")
  void hostileValuesGiveBoundedLines() throws IOException {
    ByteString deep = field(2, 1);
    for (int i = 0; i < 5_000; i++) {
      deep = field(2, deep);
    }
    ByteString real = resource("deployment.bin");
    List<ByteString> values = new ArrayList<>();
    values.add(object("v1", "Deep", deep));
    values.add(
        object("v1", "Wide", ByteString.copyFrom(Collections.nCopies(100_000, field(2, 1)))));
    values.add(object("v1", "Pod", field(1, field(8, field(1, Long.MAX_VALUE)))));
    values.add(text("[".repeat(100_000)));
    values.add(text("{\"a\":\"" + "a ".repeat(500_000) + "\"}"));
    values.add(text("\n".repeat(1_000_000)));
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      byte[] bytes = real.toByteArray();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      values.add(ByteString.copyFrom(bytes));
    }
    for (ByteString value : values) {
      for (List<Line> lines :
          List.of(VALUES.diff(real, value, MAX_LINES), VALUES.diff(value, null, MAX_LINES))) {
        assertTrue(!lines.isEmpty() && lines.size() <= MAX_LINES + 1);
        lines.forEach(line ->
            assertTrue(line.text().length() < 1_100 && !line.text().contains("\n"), line::text));
      }
    }
  }

  private static String show(ByteString value) {
    return VALUES.kubernetesObject(value, MAX_LINES).stream()
        .map(line -> line.text() + "\n")
        .collect(Collectors.joining());
  }

  private static String diff(String before, String after) {
    return diff(text(before), text(after));
  }

  private static String diff(@Nullable ByteString before, ByteString after) {
    return VALUES.diff(before, after, MAX_LINES).stream()
        .map(line -> line.kind().sign() + line.text() + "\n")
        .collect(Collectors.joining());
  }

  private static ByteString object(String apiVersion, String kind, ByteString... fields) {
    return text("k8s\0")
        .concat(field(1, field(1, text(apiVersion)), field(2, text(kind))))
        .concat(field(2, fields));
  }

  private static ByteString field(int number, ByteString... parts) {
    return encode(
        number, Field.newBuilder().addLengthDelimited(ByteString.copyFrom(List.of(parts))));
  }

  private static ByteString field(int number, long varint) {
    return encode(number, Field.newBuilder().addVarint(varint));
  }

  private static ByteString encode(int number, Field.Builder field) {
    return UnknownFieldSet.newBuilder().addField(number, field.build()).build().toByteString();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ByteString resource(String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(ValuesTest.class.getResourceAsStream(name))) {
      return ByteString.readFrom(in);
    }
  }
}
