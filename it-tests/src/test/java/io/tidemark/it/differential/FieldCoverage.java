package io.tidemark.it.differential;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Counts how often requests set each protobuf field, at any depth. Fields are enumerated from the
 * descriptors, so a field that is never set has a count of 0. Each non-default enum value is
 * counted separately.
 */
final class FieldCoverage {
  private final Map<String, Integer> counts = new TreeMap<>();
  private final List<String> declared;

  FieldCoverage(List<Descriptor> requests) {
    Set<Descriptor> seen = new HashSet<>();
    requests.forEach(request -> declareFields(request, seen));
    declared = List.copyOf(counts.keySet());
  }

  private void declareFields(Descriptor type, Set<Descriptor> seen) {
    if (!seen.add(type)) {
      return;
    }
    for (FieldDescriptor field : type.getFields()) {
      switch (field.getJavaType()) {
        case ENUM ->
            field.getEnumType().getValues().stream()
                .filter(value -> value.getNumber() != 0)
                .forEach(value -> counts.put(name(field, value), 0));
        case MESSAGE -> {
          counts.put(name(field), 0);
          declareFields(field.getMessageType(), seen);
        }
        default -> counts.put(name(field), 0);
      }
    }
  }

  /** Counts the fields that are set in the request. */
  void add(Message request) {
    request.getAllFields().forEach(this::add);
  }

  private void add(FieldDescriptor field, Object value) {
    if (field.isRepeated()) {
      List<?> values = (List<?>) value;
      values.forEach(each -> addOne(field, each));
    } else {
      addOne(field, value);
    }
  }

  private void addOne(FieldDescriptor field, Object value) {
    String name = value instanceof EnumValueDescriptor number ? name(field, number) : name(field);
    counts.merge(name, 1, Integer::sum);
    if (value instanceof Message message) {
      add(message);
    }
  }

  /** Returns the declared fields and enum values that were used fewer than {@code min} times. */
  List<String> rarerThan(int min) {
    return declared.stream()
        .filter(field -> counts.getOrDefault(field, 0) < min)
        .map(field -> field + "=" + counts.getOrDefault(field, 0))
        .toList();
  }

  /** Returns all counts, including those of unused fields and of undeclared enum values. */
  Map<String, Integer> byField() {
    return Map.copyOf(counts);
  }

  private static String name(FieldDescriptor field) {
    return field.getContainingType().getName() + "." + field.getName();
  }

  private static String name(FieldDescriptor field, EnumValueDescriptor value) {
    return name(field) + "=" + value.getName();
  }
}
