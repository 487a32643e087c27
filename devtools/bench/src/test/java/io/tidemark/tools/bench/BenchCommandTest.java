package io.tidemark.tools.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.runner.BenchWorkload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

final class BenchCommandTest {
  private final StringWriter errors = new StringWriter();
  private final CommandLine commandLine =
      BenchMain.commandLine().setErr(new PrintWriter(errors, true));

  private BenchCommand.WorkloadCommand parse(String... args) {
    CommandLine.ParseResult result = commandLine.parseArgs(args);
    return (BenchCommand.WorkloadCommand) result.subcommand().commandSpec().userObject();
  }

  @Test
  void defaultsOfPut() {
    BenchCommand.WorkloadCommand put = parse("put");
    assertEquals(new BenchWorkload.Put(1), put.workload());
    assertFalse(put.shouldFill());
    BenchOptions options = put.options();
    assertEquals(List.of(new BenchEndpoint("127.0.0.1", 2379)), put.endpoints());
    assertEquals(Duration.ofSeconds(10), options.duration);
    assertEquals(Duration.ofSeconds(3), options.warmup);
    assertEquals(256, options.valueBytes);
    assertEquals(10000, options.keySpace);
    assertEquals("bench/", options.prefix);
    assertFalse(options.json);
  }

  @Test
  void parsesKvAndWatchWorkloadFlags() {
    assertEquals(new BenchWorkload.Put(256), parse("put", "--clients", "256").workload());
    assertEquals(
        new BenchWorkload.Range(8, true, 100),
        parse("range", "--clients=8", "--consistency", "s", "--limit", "100").workload());
    assertEquals(
        new BenchWorkload.Txn(3, false), parse("txn", "--clients=3", "--consistency=l").workload());
    assertEquals(
        new BenchWorkload.Mixed(new BenchWorkload.Concurrency(8, 500), true, 95),
        parse("mixed", "--clients=8", "--rate=500", "--consistency=s", "--reads=95").workload());
    assertEquals(
        new BenchWorkload.Kubernetes(64, Duration.ofSeconds(3)), parse("kubernetes").workload());
    assertEquals(
        new BenchWorkload.PagedList(BenchWorkload.Concurrency.closedLoop(2), false, 500),
        parse("list", "--clients=2").workload());
    assertEquals(
        new BenchWorkload.Watch(
            "watch", List.of(new BenchEndpoint("a", 1), new BenchEndpoint("b", 2)), 50, 4, 0),
        parse("watch", "--endpoints=a:1,b:2", "--streams=50", "--writers=4", "--rate=0")
            .workload());
    assertEquals(
        new BenchWorkload.Watch("watch-latency", List.of(new BenchEndpoint("c", 3)), 1, 256, 200),
        parse("watch-latency", "--endpoints=a:1", "--watch-endpoints=c:3", "--rate=200")
            .workload());
  }

  @Test
  void acceptsEndpointsBeforeSubcommand() {
    assertEquals(
        List.of(new BenchEndpoint("a", 1), new BenchEndpoint("b", 2)),
        parse("--endpoints=a:1,b:2", "put").endpoints());
  }

  @Test
  void fillingCanBeTurnedOff() {
    assertTrue(parse("range").shouldFill());
    assertTrue(parse("range", "--fill").shouldFill());
    assertFalse(parse("range", "--no-fill").shouldFill());
    assertFalse(parse("txn", "--no-fill").shouldFill());
  }

  @Test
  void durationsHaveUnits() {
    BenchOptions options = parse("put", "--duration=2m", "--warmup=500ms", "--json").options();
    assertEquals(Duration.ofMinutes(2), options.duration);
    assertEquals(Duration.ofMillis(500), options.warmup);
    assertTrue(options.json);
    for (String bad : List.of("", "10", "s", "-1s", "1d", "1,5s", "12345678901s")) {
      assertThrows(
          TypeConversionException.class,
          () -> new DurationConverter().convert(bad),
          () -> "'" + bad + "'");
    }
  }

  @Test
  void invalidArgumentsAreUsageErrors() {
    assertEquals(2, commandLine.execute("range", "--consistency=x"));
    assertTrue(errors.toString().startsWith("--consistency must be l or s\n"));
    assertEquals(2, commandLine.execute("put", "--endpoints=nowhere"));
    assertEquals(2, commandLine.execute("put", "--duration=0s"));
    assertEquals(2, commandLine.execute("put", "--clients=0"));
    assertEquals(2, commandLine.execute("put", "--rate=-1"));
    assertEquals(2, commandLine.execute("mixed", "--reads=101"));
    assertEquals(2, commandLine.execute("list", "--limit=0"));
    assertEquals(2, commandLine.execute("kubernetes", "--compaction-interval=0s"));
    assertEquals(2, commandLine.execute("put", "--bogus"));
    assertEquals(2, commandLine.execute());
  }
}
