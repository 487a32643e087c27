package io.tidemark.spring;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.ResolvableType;

/** What Spring Boot's binder bound to one name, and to the names below it. Not thread-safe. */
final class BoundValue {
  final ConfigurationPropertyName name;
  final ResolvableType type;
  final boolean hasGetter;

  /** By property name, map key or index, in the order of binding. */
  final Map<String, BoundValue> children = new LinkedHashMap<>();

  /** The text that was converted to the value, or null if the value consists of the children. */
  @Nullable String text;

  @Nullable Object value;

  /** Null if the name has been bound since the bean was created. */
  @Nullable Original original;

  /** The value of a property before a refresh first bound it. */
  record Original(@Nullable Object value) {}

  BoundValue(ConfigurationPropertyName name, Bindable<?> target) {
    this.name = name;
    this.type = target.getType();
    this.hasGetter = target.getValue() != null;
  }

  /** Returns the key of a name in {@link #children}. A map key may have several elements. */
  String keyOf(ConfigurationPropertyName child) {
    List<String> elements = new ArrayList<>();
    for (int i = name.getNumberOfElements(); i < child.getNumberOfElements(); i++) {
      elements.add(child.getElement(i, ConfigurationPropertyName.Form.ORIGINAL));
    }
    return String.join(".", elements);
  }

  /** Compares the texts, because a value may be random or lack an {@code equals} method. */
  boolean hasSameTexts(@Nullable BoundValue other) {
    return other != null
        && Objects.equals(text, other.text)
        && children.size() == other.children.size()
        && children.entrySet().stream()
            .allMatch(child -> child.getValue().hasSameTexts(other.children.get(child.getKey())));
  }
}
