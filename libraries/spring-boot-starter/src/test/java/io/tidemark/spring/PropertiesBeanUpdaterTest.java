package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.boot.env.RandomValuePropertySource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Changes a property source of a running application, between one that overrides it and a file. */
class PropertiesBeanUpdaterTest {
  private static final class App implements AutoCloseable {
    final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    final PropertiesBeanUpdater updater = new PropertiesBeanUpdater(context);
    final RefreshedBeans.Worker worker;
    Map<String, Object> keys;

    App(String variables, String imported, String file) {
      keys = parse(imported);
      var sources = context.getEnvironment().getPropertySources();
      sources.addLast(new SystemEnvironmentPropertySource("systemEnvironment", parse(variables)));
      sources.addLast(new RandomValuePropertySource());
      sources.addLast(new MapPropertySource("imported", keys));
      sources.addLast(new MapPropertySource("file", parse(file)));
      context.register(RefreshedBeans.class, EtcdAutoConfiguration.class);
      context.refresh();
      worker = context.getBean(RefreshedBeans.Worker.class);
    }

    static Map<String, Object> parse(String pairs) {
      return Stream.of(pairs.split(" ", -1))
          .filter(pair -> !pair.isEmpty())
          .map(pair -> pair.split("=", 2))
          .collect(
              Collectors.toMap(pair -> pair[0], pair -> pair[1], (a, b) -> b, LinkedHashMap::new));
    }

    /** Replaces all imported properties. */
    void set(String pairs) {
      Map<String, Object> next = parse(pairs);
      Set<String> changed = new HashSet<>(keys.keySet());
      changed.addAll(next.keySet());
      changed.removeIf(name -> Objects.equals(keys.get(name), next.get(name)));
      keys = next;
      var sources = context.getEnvironment().getPropertySources();
      updater.update(
          changed, () -> sources.replace("imported", new MapPropertySource("imported", next)));
    }

    /** Prints a bean, or a field of the worker. */
    String get(String name) {
      return String.valueOf(
          context.containsBean(name)
              ? context.getBean(name)
              : new DirectFieldAccessor(worker).getPropertyValue(name));
    }

    @Override
    public void close() {
      context.close();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          userName | w.user-name=a | w.userName=b | b | injected
          userName | w.USER_NAME=a | w.user_name=b | b | injected
          active | w.active=false | w.active=true | true | false
          secret | w.secret=a | w.secret=b | <b> | none
          fallback | w.default=1 | w.default=2 | 2 | 0
          code | w.code=a | w.code=abc | Code[length=3] | Code[length=0]
          pool | w.pool.label=a | w.pool.size=2 | 2/none | 8/none
          fixed | w.fixed.label=a | w.fixed.size=2 | 2/none | 0/none
          spare | w.spare.label=a | w.spare.size=2 | 2/none | null
          login | w.login.user=a | w.login.user=a w.login.token=t | Login[user=a, token=t] | null
          hosts | w.hosts[0]=a w.hosts[1]=b | w.hosts[0]=a | [a] | [local]
          hosts | w.hosts=a,b | w.hosts.0=c | [c] | [local]
          hosts | w.hosts[0]=a | w.hosts= | [] | [local]
          ports | w.ports[0]=1 | w.ports[0]=1 w.ports[1]=2 | [1, 2] | []
          shards | w.shards[0].label=a w.shards[1].size=2 | w.shards[0].size=3 | [3/none] | []
          tags | w.tags.k=x w.tags.A=1 | w.tags.a=1 w.tags.b.c=2 | {a=1, b.c=2, k=v} | {k=v}
          pools | w.pools.days.size=1 w.pools.hours.size=2 | w.pools.days.label=a | {DAYS=0/a} | {}
          pools | w.pools.days.size=1 | w.pools.DAYS.size=2 | {DAYS=2/none} | {}
          tree | w.tree.a.b=1 w.tree.a.c=2 | w.tree.a.b.d=3 | {a={b={d=3}}} | {}
          made | made.label=a | made.size=2 | 2/none-label | 0/none-label
          proxied | proxied.label=a | proxied.size=2 | 2/none | 0/none
          lenient | lenient.size=1 | lenient.size=x lenient.label=b | 0/b | 0/none
          headers | w.headers.a=1 w.headers.b=1 | w.headers.a=1 w.headers.b=2 | {a=<1>, b=<2>} | null
          headers | w.headers.b=1 | w.headers.a=1 w.headers.b=1 | {a=<1>, b=<1>} | null
          map | map.a=1 | map.b=2 | {b=2} | {}
          """)
  void aRefreshHasTheResultOfAStart(
      String name, String first, String second, String changed, String deleted) {
    try (App bound = new App("", first, "");
        App unbound = new App("", "", "")) {
      unbound.set(first);
      assertEquals(bound.get(name), unbound.get(name));
      for (App app : List.of(bound, unbound)) {
        app.set(second);
        assertEquals(changed, app.get(name));
        app.set("");
        assertEquals(deleted, app.get(name));
      }
    }
  }

  @Test
  void otherStateSurvives() {
    String sizes = "w.pool.size=1 w.pools.days.size=1 w.shards[0].size=1 w.tags.a=1 w.login.user=1";
    String file = "w.user-name=${random.uuid} w.login.token=${random.int[0,999999]} w.tags.b=file";
    try (App app = new App("", sizes, file)) {
      RefreshedBeans.Worker worker = app.worker;
      Supplier<List<String>> random =
          () -> List.of(worker.id, worker.userName, Objects.requireNonNull(worker.login).token());
      List<String> before = random.get();
      worker.pool.label = "own";
      worker.pools.values().forEach(pool -> pool.label = "own");
      worker.shards.get(0).label = "own";
      worker.tags.putAll(Map.of("b", "own", "c", "own"));

      app.set(sizes.replace('1', '2'));
      app.set(sizes.replace('1', '3'));

      assertEquals(before, random.get());
      assertEquals("3", Objects.requireNonNull(worker.login).user());
      assertEquals(
          "[3/own, {DAYS=3/own}, [3/own], {a=3, b=own, c=own, k=v}]",
          List.of(worker.pool, worker.pools, worker.shards, worker.tags).toString());
    }
  }

  @Test
  void anElementTakesItsStateAlongWhenItMoves() {
    try (App app = new App("", "w.shards[0].size=1 w.shards[1].size=2 w.shards[2].size=3", "")) {
      app.worker.shards.forEach(shard -> shard.label = "own" + shard.size);
      app.set("w.shards[0].size=2 w.shards[1].size=3");
      assertEquals("[2/own2, 3/own3]", app.get("shards"));
      app.set("w.shards[0].size=4 w.shards[1].size=2");
      assertEquals("[4/none, 2/own2]", app.get("shards"));
    }
  }

  @Test
  void sourcesKeepTheirPrecedence() {
    try (App app = new App("W_USER_NAME=env W_HOSTS=env", "w.id=a", "w.id=file")) {
      app.worker.userName = "own";
      app.worker.hosts.add("own");
      app.set("w.user-name=b w.hosts[0]=b");
      assertEquals(
          "[own, [env, own], file]",
          List.of(app.worker.userName, app.worker.hosts, app.worker.id).toString());
    }
  }

  @Test
  void placeholdersFollowTheKeysThatTheyReferTo() {
    try (App app =
        new App("W_USER_NAME=${b}", "", "b=${a:none} w.hosts=${b},z lenient.size=${a}")) {
      app.set("a=1");
      assertEquals("[1, [1, z]]", List.of(app.worker.userName, app.worker.hosts).toString());
      assertEquals("1/none", app.get("lenient"));
      app.set("made.size=${c}");
      assertEquals("none", app.worker.userName);
      app.set("made.size=${c} c=2");
      assertEquals("2/none-label", app.get("made"));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"w.pool.size=x", "w.pool.size=-1", "w.ports[1]=1", "w.id=${w.id}", "w.zone=a"})
  void anInvalidValueDefersAllChangesOfItsBean(String invalid) {
    try (App app = new App("", "w.tags.a=1", "")) {
      RefreshedBeans.Worker worker = app.worker;
      Supplier<String> state =
          () -> List.of(worker.active, worker.fixed, worker.hosts, worker.tags).toString();
      worker.sealed = true;
      String valid = "w.active=true w.fixed.size=1 w.hosts=a proxied.size=1 strict.size=1";

      app.set(valid + " strict.unknown=1 " + invalid);
      assertEquals("[false, 0/none, [local], {a=1, k=v}]", state.get());
      assertEquals("0/none", app.get("strict"));
      assertEquals("1/none", app.get("proxied"));

      app.set(valid);
      assertEquals("[true, 1/none, [a], {k=v}]", state.get());
      assertEquals("1/none", app.get("strict"));
    }
  }
}
