package io.tidemark.ctl.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.TypeConversionException;

final class BenchCommandTest {
  private final StringWriter errors = new StringWriter();
  private final CommandLine line = BenchMain.commandLine().setErr(new PrintWriter(errors, true));

  private BenchCommand.WorkloadCommand parsed(String... args) {
    CommandLine.ParseResult result = line.parseArgs(args);
    return (BenchCommand.WorkloadCommand) result.subcommand().commandSpec().userObject();
  }

  @Test
  void defaultsOfPut() {
    BenchCommand.WorkloadCommand put = parsed("put");
    assertEquals(new BenchWorkload.Put(1), put.load());
    assertFalse(put.fill());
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
  void everyLoadTakesItsFlags() {
    assertEquals(new BenchWorkload.Put(256), parsed("put", "--callers", "256").load());
    assertEquals(
        new BenchWorkload.Range(8, true, 100),
        parsed("range", "--callers=8", "--consistency", "s", "--limit", "100").load());
    assertEquals(
        new BenchWorkload.Txn(3, false), parsed("txn", "--callers=3", "--consistency=l").load());
    assertEquals(
        new BenchWorkload.Mixed(new BenchWorkload.Concurrency(8, 500), true, 95),
        parsed("mixed", "--callers=8", "--rate=500", "--consistency=s", "--reads=95").load());
    assertEquals(
        new BenchWorkload.PagedList(BenchWorkload.Concurrency.closed(2), false, 500),
        parsed("list", "--callers=2").load());
    assertEquals(
        new BenchWorkload.Watch(
            "watch", List.of(new BenchEndpoint("a", 1), new BenchEndpoint("b", 2)), 50, 4, 0),
        parsed("watch", "--endpoints=a:1,b:2", "--streams=50", "--writers=4", "--rate=0").load());
    assertEquals(
        new BenchWorkload.Watch("watch-latency", List.of(new BenchEndpoint("c", 3)), 1, 256, 200),
        parsed("watch-latency", "--endpoints=a:1", "--watch-endpoints=c:3", "--rate=200").load());
  }

  @Test
  void leaseLoadsTakeTheirFlags() {
    assertEquals(
        new BenchWorkload.LeaseKeepAlive(10_000, 16, 60, Duration.ofSeconds(20)),
        parsed("lease-keepalive").load());
    assertEquals(
        new BenchWorkload.LeaseKeepAlive(100, 2, 10, Duration.ZERO),
        parsed("lease-keepalive", "--leases=100", "--streams=2", "--ttl=10", "--interval=0s")
            .load());
    assertEquals(new BenchWorkload.LeaseChurn(8), parsed("lease-churn", "--callers=8").load());
    assertEquals(
        new BenchWorkload.LeaseExpire(50, 30, 200),
        parsed("lease-expire", "--leases=50", "--ttl=30", "--rate=200").load());
    assertEquals(new BenchWorkload.Backup(300), parsed("backup", "--rate=300").load());
  }

  @Test
  void watchLoadsTakeTheirFlags() {
    assertEquals(new BenchWorkload.WatchIdle(10_000, 100, 1000), parsed("watch-idle").load());
    assertEquals(
        new BenchWorkload.WatchIdle(50, 5, 20),
        parsed("watch-idle", "--watchers=50", "--streams=5", "--rate=20").load());
    assertEquals(
        new BenchWorkload.WatchMove(List.of(new BenchEndpoint("a", 1)), 50, 5, 20),
        parsed("watch-move", "--watch-endpoints=a:1", "--watchers=50", "--streams=5", "--rate=20")
            .load());
    assertEquals(
        new BenchWorkload.WatchStall(5, 20),
        parsed("watch-stall", "--streams=5", "--rate=20").load());
    assertEquals(new BenchWorkload.WatchBehind(100_000, 1, 1000), parsed("watch-behind").load());
    assertEquals(
        new BenchWorkload.WatchBehind(500, 100, 20),
        parsed("watch-behind", "--revisions=500", "--matching-one-in=100", "--rate=20").load());
  }

  @Test
  void endpointsMayStandBeforeTheSubcommand() {
    assertEquals(
        List.of(new BenchEndpoint("a", 1), new BenchEndpoint("b", 2)),
        parsed("--endpoints=a:1,b:2", "put").endpoints());
  }

  @Test
  void fillingCanBeTurnedOff() {
    assertTrue(parsed("range").fill());
    assertTrue(parsed("range", "--fill").fill());
    assertFalse(parsed("range", "--no-fill").fill());
    assertFalse(parsed("txn", "--no-fill").fill());
    assertEquals(0, parsed("range").fillFrom());
    assertEquals(7, parsed("range", "--fill-from=7").fillFrom());
  }

  @Test
  void durationsHaveUnits() {
    BenchOptions options = parsed("put", "--duration=2m", "--warmup=500ms", "--json").options();
    assertEquals(Duration.ofMinutes(2), options.duration);
    assertEquals(Duration.ofMillis(500), options.warmup);
    assertTrue(options.json);
    assertTrue(parsed("put", "--zipf").options().zipf);
    for (String bad : List.of("", "10", "s", "-1s", "1h", "1.5s", "12345678901s")) {
      assertThrows(
          TypeConversionException.class,
          () -> new DurationConverter().convert(bad),
          () -> "'" + bad + "'");
    }
  }

  @Test
  void mistakesAreUsageErrors() {
    assertEquals(2, line.execute("range", "--consistency=x"));
    assertTrue(errors.toString().startsWith("--consistency is l or s\n"));
    assertEquals(2, line.execute("put", "--endpoints=nowhere"));
    assertEquals(2, line.execute("put", "--duration=0s"));
    assertEquals(2, line.execute("put", "--callers=0"));
    assertEquals(2, line.execute("put", "--rate=-1"));
    assertEquals(2, line.execute("mixed", "--reads=101"));
    assertEquals(2, line.execute("list", "--limit=0"));
    assertEquals(2, line.execute("put", "--bogus"));
    assertEquals(2, line.execute());
  }
}
