package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.bytes;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.tidemark.server.rpc.MethodRegistry;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A request that takes as much memory as possible for its size.
 *
 * @param message the protobuf encoding
 * @param json the JSON encoding
 * @param repeats how often a stream sends it
 * @param headers the number of additional header fields
 */
record HostileRequest(
    FuzzSeed seed,
    String shape,
    Supplier<ByteString> message,
    Supplier<ByteString> json,
    int repeats,
    int headers) {
  /** Just below the default of {@code --max-request-bytes}. */
  private static final int BYTES = 1_500_000;

  /** The shape that a WebSocket sends in fragments of one byte. */
  static final String FRAGMENTS = "fragments";

  private HostileRequest(
      FuzzSeed seed, String shape, Supplier<ByteString> message, Supplier<ByteString> json) {
    this(seed, shape, message, json, seed.method().getType().clientSendsOneMessage() ? 1 : 4, 0);
  }

  /** Derives the requests of a method from its descriptor. */
  static List<HostileRequest> of(FuzzSeed seed) {
    boolean streaming = !seed.method().getType().clientSendsOneMessage();
    List<HostileRequest> all = new ArrayList<>();
    all.add(new HostileRequest(seed, "small", seed::message, seed::json, streaming ? 2_000 : 1, 0));
    all.add(new HostileRequest(seed, "headers", seed::message, seed::json, 1, 1_500));
    all.add(
        new HostileRequest(
            seed,
            "unknown fields",
            () ->
                repeat(ByteString.fromHex("7b".repeat(90) + "7c".repeat(90)), 11_000)
                    .concat(seed.message()),
            () -> bytes("{\"x\":[" + "{},".repeat(1_300_000) + "0]}")));
    all.add(
        new HostileRequest(
            seed,
            "unknown string",
            () -> field(99, bytes("x".repeat(2_000_000))).concat(seed.message()),
            () -> bytes("{\"\\u003d" + "x".repeat(4_000_000) + "\":0}")));
    all.add(
        new HostileRequest(
            seed,
            "unknown nesting",
            () -> bytes("{".repeat(BYTES)),
            () -> bytes("{\"x\":" + "[".repeat(BYTES))));
    all.add(new HostileRequest(seed, FRAGMENTS, seed::message, () -> bytes(" ".repeat(500_000))));
    Message prototype = MethodRegistry.prototype(seed.method().getRequestMarshaller());
    addFields(all, seed, prototype.getDescriptorForType(), List.of());
    return all;
  }

  private static void addFields(
      List<HostileRequest> all, FuzzSeed seed, Descriptor type, List<FieldDescriptor> parents) {
    for (FieldDescriptor field : type.getFields()) {
      List<FieldDescriptor> path = Stream.concat(parents.stream(), Stream.of(field)).toList();
      String name = path.stream().map(FieldDescriptor::getName).collect(Collectors.joining("."));
      if (field.isRepeated()) {
        // The smaller list is still parsed with the minimum heap.
        for (int count : List.of(100_000, 1_000_000)) {
          all.add(
              within(
                  seed,
                  count + " " + name,
                  parents,
                  () -> emptyElements(field, count),
                  () -> emptyJsonElements(field, count)));
        }
      }
      switch (field.getJavaType()) {
        case STRING ->
            all.add(
                within(
                    seed,
                    "large " + name,
                    path,
                    () -> bytes("k".repeat(BYTES) + "€"),
                    () -> '"' + "k".repeat(BYTES) + '"'));
        case BYTE_STRING ->
            all.add(
                within(
                    seed,
                    "large " + name,
                    path,
                    () -> bytes("k".repeat(BYTES)),
                    () -> '"' + "a2tr".repeat(BYTES / 3) + '"'));
        case MESSAGE -> {
          if (field.getMessageType().equals(path.get(0).getContainingType())) {
            all.add(
                new HostileRequest(
                    seed, "tree " + name, () -> tree(path, 3), () -> bytes(jsonTree(path, 3))));
            for (int depth : List.of(48, 2_000)) {
              List<FieldDescriptor> deep =
                  Collections.nCopies(depth, path).stream().flatMap(List::stream).toList();
              all.add(
                  within(
                      seed, depth + " nested " + name, deep, () -> ByteString.EMPTY, () -> "{}"));
            }
          } else {
            addFields(all, seed, field.getMessageType(), path);
          }
        }
        default -> {}
      }
    }
  }

  /** Returns a request that has a value at a path. In protobuf, it is merged into the seed. */
  private static HostileRequest within(
      FuzzSeed seed,
      String shape,
      List<FieldDescriptor> path,
      Supplier<ByteString> value,
      Supplier<String> json) {
    return new HostileRequest(
        seed,
        shape,
        () -> seed.message().concat(wrap(path, value.get())),
        () -> bytes(wrap(path, json.get())));
  }

  private static ByteString wrap(List<FieldDescriptor> path, ByteString value) {
    ByteString wrapped = value;
    for (int i = path.size() - 1; i >= 0; i--) {
      wrapped = field(path.get(i).getNumber(), wrapped);
    }
    return wrapped;
  }

  private static String wrap(List<FieldDescriptor> path, String value) {
    StringBuilder opening = new StringBuilder();
    StringBuilder closing = new StringBuilder();
    for (FieldDescriptor field : path) {
      opening.append("{\"").append(field.getName()).append(field.isRepeated() ? "\":[" : "\":");
      closing.append(field.isRepeated() ? "}]" : "}");
    }
    return opening + value + closing.reverse();
  }

  private static ByteString emptyElements(FieldDescriptor field, int count) {
    return field.isPackable()
        ? field(field.getNumber(), ByteString.copyFrom(new byte[count]))
        : repeat(field(field.getNumber(), ByteString.EMPTY), count);
  }

  private static String emptyJsonElements(FieldDescriptor field, int count) {
    String element =
        switch (field.getJavaType()) {
          case MESSAGE -> "{}";
          case STRING, BYTE_STRING -> "\"\"";
          default -> "-1";
        };
    return wrap(List.of(field), String.join(",", Collections.nCopies(count, element)));
  }

  /** Returns a recursive message with 31 children on each level, which is a valid transaction. */
  private static ByteString tree(List<FieldDescriptor> cycle, int depth) {
    return depth == 0 ? ByteString.EMPTY : repeat(wrap(cycle, tree(cycle, depth - 1)), 31);
  }

  private static String jsonTree(List<FieldDescriptor> cycle, int depth) {
    if (depth == 0) {
      return "{}";
    }
    String child = wrap(cycle.subList(1, cycle.size()), jsonTree(cycle, depth - 1));
    return wrap(cycle.subList(0, 1), String.join(",", Collections.nCopies(31, child)));
  }

  private static ByteString field(int number, ByteString value) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(number, value)
        .build()
        .toByteString();
  }

  static ByteString repeat(ByteString unit, int count) {
    return ByteString.copyFrom(
        unit.toString(StandardCharsets.ISO_8859_1).repeat(count), StandardCharsets.ISO_8859_1);
  }

  @Override
  public String toString() {
    return seed.name() + " " + shape;
  }
}
