package io.tidemark.spring;

import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.CollectionFactory;
import org.springframework.core.convert.ConversionException;
import org.springframework.util.ClassUtils;

/** Applies the difference between two bindings to a live bean, and keeps its other state. */
final class BeanPatcher {
  private final Deque<Runnable> undoLog = new ArrayDeque<>();

  private BeanPatcher() {}

  /** The bindings of one name, each of which is null if the name was not bound. */
  private record Change(String key, @Nullable BoundValue before, @Nullable BoundValue after) {
    BoundValue latest() {
      return Objects.requireNonNull(after == null ? before : after);
    }

    boolean hasText() {
      return latest().text != null || (before != null && before.text != null);
    }

    /** Returns the changed children, deletions first, and carries the others over. */
    List<Change> split() {
      Map<String, BoundValue> old = before == null ? Map.of() : before.children;
      Map<String, BoundValue> next = after == null ? Map.of() : after.children;
      List<Change> changes = new ArrayList<>();
      old.keySet().stream()
          .filter(name -> !next.containsKey(name))
          .forEach(name -> changes.add(new Change(name, old.get(name), null)));
      for (Map.Entry<String, BoundValue> child : next.entrySet()) {
        BoundValue previous = old.get(child.getKey());
        if (previous != null && previous.hasSameTexts(child.getValue())) {
          child.setValue(previous);
        } else {
          changes.add(new Change(child.getKey(), previous, child.getValue()));
        }
      }
      return changes;
    }
  }

  /** Updates the bean of {@code live}. If a setter throws, the earlier changes are reverted. */
  static void patch(BindingRecorder.Binding live, BindingRecorder.Binding next) {
    BeanPatcher patcher = new BeanPatcher();
    try {
      Change change = new Change("", live.root(), next.root());
      replaceContents(live.bean(), patcher.merge(change, live.bean(), next.bean()));
    } catch (RuntimeException e) {
      patcher.undoLog.forEach(Runnable::run);
      throw e;
    }
  }

  /** Returns the new value of a name, given its values in the live and in the new instance. */
  private @Nullable Object merge(Change change, @Nullable Object live, @Nullable Object fresh) {
    BoundValue before = change.before();
    BoundValue after = change.after();
    BoundValue.Original original = before == null ? new BoundValue.Original(live) : before.original;
    Object value = fresh;
    if (after != null && after.value != null) {
      value = after.value;
    } else if (original != null) {
      value = original.value();
    }
    if (live != null && value != null && !change.hasText()) {
      if (live instanceof Map<?, ?> map && value instanceof Map<?, ?> entries) {
        value = mergeMap(change, asBound(map, entries, fresh), entries);
      } else if (value instanceof List<?> list) {
        mergeList(change, list);
      } else if (value.getClass().isInstance(live)) {
        value = mergeBean(change, live, value);
      }
    }
    if (after != null) {
      after.original = original;
      after.value = value;
    }
    return value;
  }

  private Object mergeBean(Change change, Object live, Object fresh) {
    Map<Change, BeanAccessors> properties = new LinkedHashMap<>();
    for (Change child : change.split()) {
      BoundValue bound = child.latest();
      BeanAccessors accessors =
          BeanAccessors.find(fresh.getClass(), child.key(), bound.type.toClass());
      if (accessors.setter() == null && !bound.hasGetter) {
        return fresh; // a constructor parameter, or an element of an array or a set
      }
      properties.put(child, accessors);
    }
    properties.forEach((child, accessors) -> update(child, accessors, live, fresh));
    return live;
  }

  private void update(Change change, BeanAccessors accessors, Object live, Object fresh) {
    Method setter = accessors.setter();
    // A property that cannot be read has no known default, and keeps a value that was bound.
    Object known = Objects.requireNonNullElse(change.before(), change.latest()).value;
    Object current = accessors.read(live, known);
    Object old = copy(current);
    Consumer<@Nullable Object> write =
        setter == null
            ? value -> replaceContents(current, value)
            : value -> accessors.write(live, value);
    write.accept(
        merge(
            change,
            old,
            change.after() == null || current instanceof Map
                ? accessors.read(fresh, known)
                : null));
    undoLog.push(() -> write.accept(old));
  }

  /** Undoes what a setter has done to the values of a map, because it is about to do so again. */
  private static Map<?, ?> asBound(Map<?, ?> live, Map<?, ?> bound, @Nullable Object afterSetter) {
    Map<Object, Object> result = copyMap(live);
    if (afterSetter instanceof Map<?, ?> stored) {
      bound.forEach(
          (key, value) -> {
            Object changed = stored.get(key);
            if (changed != null && !changed.equals(value)) {
              result.replace(key, changed, value);
            }
          });
    }
    return result;
  }

  private Map<?, ?> mergeMap(Change change, Map<?, ?> live, Map<?, ?> fresh) {
    Class<?> keyType = change.latest().type.asMap().getGeneric(0).toClass();
    Map<Object, Change> changes = new LinkedHashMap<>();
    for (Change child : change.split()) {
      Object key;
      try {
        key = ApplicationConversionService.getSharedInstance().convert(child.key(), keyType);
      } catch (ConversionException e) {
        return fresh; // A converter of the application creates the keys.
      }
      if (key == null || !(child.after() == null ? live : fresh).containsKey(key)) {
        return fresh; // A converter or the setter changes the keys.
      }
      // A deleted and an added name may be two spellings of one key.
      changes.merge(
          key, child, (old, added) -> new Change(added.key(), old.before(), added.after()));
    }
    Map<Object, Object> merged = copyMap(live);
    changes.forEach(
        (key, child) -> merged.compute(key, (k, old) -> merge(child, old, fresh.get(k))));
    // Keep the order of a new start, in which the application's own entries come last.
    Map<Object, Object> ordered = copyMap(merged);
    ordered.clear();
    fresh.keySet().stream()
        .filter(merged::containsKey)
        .forEach(key -> ordered.put(key, merged.get(key)));
    ordered.putAll(merged);
    return ordered;
  }

  /** Puts the elements that were bound before into the new list, so that they keep their state. */
  @SuppressWarnings("unchecked") // all elements are of the same property
  private void mergeList(Change change, List<?> fresh) {
    BoundValue after = change.after();
    if (after == null || after.children.size() != fresh.size()) {
      return;
    }
    List<Change> changes = change.split();
    List<BoundValue> unmatched = new ArrayList<>();
    changes.stream().map(Change::before).filter(Objects::nonNull).forEach(unmatched::add);
    boolean shifted =
        changes.stream().anyMatch(child -> child.before() == null || child.after() == null);
    for (Change child : changes) {
      BoundValue moved =
          unmatched.stream()
              .filter(old -> old.hasSameTexts(child.after()))
              .findFirst()
              .orElse(null);
      if (moved != null) {
        unmatched.remove(moved);
        after.children.put(child.key(), moved);
        shifted = true;
      }
    }
    // An index identifies a changed element only if no element was added, removed or moved.
    for (Change child : changes) {
      if (!shifted && child.before() != null) {
        merge(child, child.before().value, null);
      }
    }
    int index = 0;
    for (BoundValue element : after.children.values()) {
      ((List<@Nullable Object>) fresh).set(index++, element.value);
    }
  }

  /** Copies a map or a collection, which the next write may modify. */
  private static @Nullable Object copy(@Nullable Object value) {
    if (value instanceof Collection<?> items) {
      Collection<Object> copy = CollectionFactory.createApproximateCollection(items, 0);
      if (!(items instanceof TreeSet) && ClassUtils.hasConstructor(items.getClass())) {
        copy = CollectionFactory.createCollection(items.getClass(), 0);
      }
      copy.addAll(items);
      return copy;
    }
    return value instanceof Map<?, ?> map ? copyMap(map) : value;
  }

  private static Map<Object, Object> copyMap(Map<?, ?> map) {
    // An approximate map keeps the comparator, but not the class.
    Map<Object, Object> copy =
        !(map instanceof TreeMap) && ClassUtils.hasConstructor(map.getClass())
            ? CollectionFactory.createMap(map.getClass(), 0)
            : CollectionFactory.createApproximateMap(map, 0);
    copy.putAll(map);
    return copy;
  }

  /** Updates a map or a collection without a setter, as Spring Boot's binder does. */
  @SuppressWarnings("unchecked") // both values are of the same property
  private static void replaceContents(@Nullable Object live, @Nullable Object value) {
    if (live instanceof Map<?, ?> map && value instanceof Map<?, ?> entries) {
      ((Map<Object, Object>) map).putAll(entries);
      map.keySet().retainAll(entries.keySet());
    } else if (live instanceof Collection<?> collection && value instanceof Collection<?> items) {
      collection.clear();
      ((Collection<Object>) collection).addAll(items);
    }
  }
}
