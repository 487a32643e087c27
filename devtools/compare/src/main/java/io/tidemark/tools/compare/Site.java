package io.tidemark.tools.compare;

import java.time.Duration;
import java.util.List;

/** The conditions of a deployment that {@link SiteRunner} simulates, and its rows. */
enum Site {
  ZONES(
      "Zones: 2 ms between members, 2 ms for an fsync",
      Duration.ofMillis(2),
      Duration.ofMillis(2),
      List.of(Puts.ONE, Puts.STEADY, Puts.STEADY.viaFollower(), Puts.MANY, Puts.MEDIUM)),
  REGIONS(
      "Regions: 60 ms between members, 2 ms for an fsync",
      Duration.ofMillis(60),
      Duration.ofMillis(2),
      List.of(
          Puts.ONE,
          Puts.STEADY,
          Puts.STEADY.viaFollower(),
          Puts.SOME,
          Puts.SOME.viaFollower(),
          Puts.MANY)),
  MUTUAL_TLS(
      "Loopback with mutual TLS",
      Duration.ZERO,
      Duration.ZERO,
      List.of(Puts.ONE, Puts.MANY, Puts.MEDIUM, Puts.LARGE));

  /**
   * A load of puts.
   *
   * @param rate the puts per second, or 0 if each client sends the next when it has a response
   */
  record Puts(String title, int clients, int rate, int valueBytes, boolean throughFollower) {
    static final Puts ONE = new Puts("A put from one client", 1, 0, 256, false);
    static final Puts STEADY = new Puts("A put at 200 per second", 64, 200, 256, false);
    static final Puts SOME = new Puts("A put from 16 clients", 16, 0, 256, false);
    static final Puts MANY = new Puts("A put from 256 clients", 256, 0, 256, false);
    static final Puts MEDIUM = new Puts("A put of 32 KiB from 64 clients", 64, 0, 32 << 10, false);
    static final Puts LARGE = new Puts("A put of 1 MB from one client", 1, 0, 1_000_000, false);

    Puts viaFollower() {
      return new Puts(title + ", through a follower", clients, rate, valueBytes, true);
    }
  }

  private final String title;
  final Duration roundTrip;

  /** Added to the time that the disk takes. */
  final Duration fsyncDelay;

  @SuppressWarnings("ImmutableEnumChecker") // from List.of
  final List<Puts> rows;

  Site(String title, Duration roundTrip, Duration fsyncDelay, List<Puts> rows) {
    this.title = title;
    this.roundTrip = roundTrip;
    this.fsyncDelay = fsyncDelay;
    this.rows = rows;
  }

  Measure measure(String row) {
    return Measure.cost(title, row, "ms");
  }
}
