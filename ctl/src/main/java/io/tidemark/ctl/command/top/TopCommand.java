package io.tidemark.ctl.command.top;

import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.EndpointHttpClient;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.EndpointSelection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code top} command. Periodically redraws a table of the members until it is interrupted or
 * standard output is closed. Member state comes from the {@code Status} RPC; rates and watcher
 * counts come from {@code /metrics}, and clients from {@code Console/Members}.
 */
@Command(
    name = "top",
    description = "Show a live view of members, request rates, lag, watchers and clients.")
public final class TopCommand extends CliCommand implements Callable<Integer> {
  private static final String CLEAR_SCREEN = "\u001b[H\u001b[2J";

  @Option(
      names = "--interval",
      defaultValue = "2s",
      description = "Refresh interval (default: ${DEFAULT-VALUE}).")
  String interval = "2s";

  @Option(
      names = "--once",
      description = "Take two samples, print once and exit; for scripts, with -w json.")
  boolean once;

  @Mixin EndpointSelection selection = new EndpointSelection();

  @Override
  public Integer call() throws InterruptedException {
    Duration delay = GoFormat.parseDuration("--interval", interval);
    if (delay.toMillis() < 1) {
      throw CommandException.badArguments("--interval must be at least 1ms");
    }
    if (!List.of("simple", "table", "json").contains(context().format())) {
      throw CommandException.unsupportedFormat(context().options().writeOut);
    }
    List<ClientEndpoint> endpoints = selection.resolve(context());
    EndpointHttpClient httpClient = new EndpointHttpClient(context().options());
    List<TopSampler> samplers =
        endpoints.stream()
            .map(endpoint -> new TopSampler(context(), endpoint, httpClient))
            .toList();
    ScheduledExecutorService executor = Executors.newScheduledThreadPool(endpoints.size());
    try {
      List<TopSample> previous = List.of();
      while (true) {
        List<TopSample> current =
            sampleAll(executor, samplers, previous.isEmpty() ? Duration.ZERO : delay);
        // Also needed if nothing is drawn, because the members' next rates start here.
        List<TopClient> clients = clients(samplers, current);
        if (!once || !previous.isEmpty()) {
          draw(previous, current, clients);
        }
        if ((once && !previous.isEmpty()) || out().checkError()) {
          return current.stream().allMatch(sample -> sample.status() == null)
              ? CommandException.ERROR
              : 0;
        }
        previous = current;
      }
    } finally {
      executor.shutdownNow();
      samplers.forEach(TopSampler::close);
    }
  }

  /** Requests the clients of all members through the first member that is up. */
  private static List<TopClient> clients(List<TopSampler> samplers, List<TopSample> samples) {
    for (int i = 0; i < samples.size(); i++) {
      if (samples.get(i).status() != null) {
        return samplers.get(i).clients();
      }
    }
    return List.of();
  }

  /** Samples all members concurrently after {@code delay}. */
  private static List<TopSample> sampleAll(
      ScheduledExecutorService executor, List<TopSampler> samplers, Duration delay)
      throws InterruptedException {
    List<Future<TopSample>> futures = new ArrayList<>();
    for (TopSampler sampler : samplers) {
      futures.add(executor.schedule(sampler::sample, delay.toNanos(), TimeUnit.NANOSECONDS));
    }
    List<TopSample> samples = new ArrayList<>();
    for (Future<TopSample> future : futures) {
      try {
        samples.add(future.get());
      } catch (ExecutionException e) {
        if (e.getCause() instanceof CommandException invalidOption) {
          throw invalidOption;
        }
        throw new IllegalStateException(e.getCause());
      }
    }
    return samples;
  }

  private void draw(List<TopSample> previous, List<TopSample> current, List<TopClient> clients) {
    List<TopRow> rows = new ArrayList<>();
    for (int i = 0; i < current.size(); i++) {
      rows.add(TopRow.of(previous.isEmpty() ? null : previous.get(i), current.get(i)));
    }
    if (context().format().equals("json")) {
      out().println(TopFormatter.toJson(rows, clients));
    } else {
      if (!once && out().isTerminal()) {
        out().raw().print(CLEAR_SCREEN);
      }
      out().print(TopFormatter.toText(rows, clients, context().format().equals("table")));
    }
    out().flush();
  }
}
