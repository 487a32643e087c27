// The Rates view: per-second rates and latencies of the member that serves the console.

import { call, metrics } from "./api.js";
import { short, size } from "./format.js";
import { Plot } from "./plot.js";
import { Poller } from "./poller.js";
import { parse, quantile, sum } from "./prometheus.js";
import { h, heading } from "./ui.js";

const SCRAPE_MS = 1000;
const SPAN = 120;
const MAX_GAP_SECONDS = 10;

const CALLS = "grpc_server_handled_total";
const HANDLING = "grpc_server_handling_seconds";
const FSYNC = "etcd_disk_wal_fsync_duration_seconds";
const WANTED = new Set([
  CALLS,
  `${HANDLING}_bucket`,
  `${FSYNC}_bucket`,
  "tidemark_applied_index",
  "etcd_debugging_mvcc_current_revision",
  "etcd_debugging_mvcc_events_total",
  "etcd_network_client_grpc_sent_bytes_total",
  "etcd_network_client_grpc_received_bytes_total",
  "process_cpu_seconds_total",
  "process_resident_memory_bytes",
]);

const READS = ["Range", "RangeStream"];
const WRITES = ["Put", "DeleteRange", "Txn"];
const LEASES = ["LeaseGrant", "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive", "LeaseLeases"];
const KINDS = [
  ["reads", (method) => READS.includes(method)],
  ["writes", (method) => WRITES.includes(method)],
  ["leases", (method) => LEASES.includes(method)],
  ["other", (method) => ![...READS, ...WRITES, ...LEASES].includes(method)],
];

const millis = (value) => `${value < 10 ? value.toFixed(value < 1 ? 2 : 1) : Math.round(value)} ms`;
const perSecond = (value) => `${short(value)}/s`;

/** Turns scrapes of the metrics into series with one value per second. */
class Sampler {
  constructor() {
    this.series = {};
  }

  async scrape(timeout) {
    const startTime = performance.now();
    // A failed read shows as a gap in the chart.
    const read = await call("/v3/kv/range", { key: "AA==", limit: "1", keys_only: true }, timeout()).then(() => performance.now() - startTime, () => null);
    this.record({ read, values: parse(await metrics(timeout()), WANTED), now: Date.now() });
  }

  record(sample) {
    const seconds = this.last ? (sample.now - this.last.now) / 1000 : 1;
    // The time without samples stays empty, so that older values keep their place on the time axis.
    for (let missed = Math.min(SPAN, Math.floor(seconds)); missed > 1; missed--) Object.keys(this.series).forEach((name) => this.push(name, null));
    const before = seconds < MAX_GAP_SECONDS ? this.last : null;
    this.last = sample;
    this.push("read", sample.read);
    const { values } = sample;
    this.push("memory", sum(values, "process_resident_memory_bytes"));
    const rate = (filter, name) => {
      if (!before) return null;
      const [after, earlier] = [sum(values, name, filter), sum(before.values, name, filter)];
      return after === null || earlier === null ? null : Math.max(0, (after - earlier) / seconds);
    };
    const pushRate = (key, name) => this.push(key, rate(() => true, name));
    pushRate("entries", "tidemark_applied_index");
    pushRate("revisions", "etcd_debugging_mvcc_current_revision");
    pushRate("events", "etcd_debugging_mvcc_events_total");
    pushRate("sent", "etcd_network_client_grpc_sent_bytes_total");
    pushRate("received", "etcd_network_client_grpc_received_bytes_total");
    pushRate("cpu", "process_cpu_seconds_total");
    for (const [kind, filter] of KINDS) this.push(kind, rate(({ grpc_method: method }) => filter(method), CALLS));
    const histogram = (name, q) => {
      const value = before ? quantile(before.values, values, name, q) : null;
      return value === null ? null : value * 1000;
    };
    this.push("fsync50", histogram(FSYNC, 0.5));
    this.push("fsync99", histogram(FSYNC, 0.99));
    this.push("call50", histogram(HANDLING, 0.5));
    this.push("call99", histogram(HANDLING, 0.99));
    this.hasRpcLatencyMetrics = values.has(`${HANDLING}_bucket`);
    this.hasFsyncMetrics = values.has(`${FSYNC}_bucket`);
  }

  push(name, value) {
    const list = (this.series[name] ??= []);
    list.push(value ?? null);
    if (list.length > SPAN) list.shift();
  }
}

const PLOTS = [
  { title: "Write rate", unit: perSecond, lines: [["revisions", "revisions"], ["applied entries", "entries"]] },
  { title: "RPC rate", unit: perSecond, lines: KINDS.map(([kind]) => [kind, kind]) },
  { title: "Watch events", unit: perSecond, lines: [["", "events"]] },
  { title: "Linearizable read latency (from this browser)", unit: millis, lines: [["", "read"]] },
  { title: "WAL fsync duration", unit: millis, lines: [["p50", "fsync50"], ["p99", "fsync99"]], requires: "hasFsyncMetrics" },
  { title: "RPC latency", unit: millis, lines: [["p50", "call50"], ["p99", "call99"]], requires: "hasRpcLatencyMetrics" },
  { title: "Client gRPC traffic", unit: (value) => `${size(value)}/s`, binary: true, lines: [["out", "sent"], ["in", "received"]] },
  { title: "CPU", unit: (value) => `${value.toFixed(2)} cores`, lines: [["", "cpu"]] },
  { title: "Resident memory", unit: size, binary: true, lines: [["", "memory"]] },
];

export function create({ cluster, redraw }) {
  const sampler = new Sampler();
  const poller = new Poller(SCRAPE_MS, (timeout) => sampler.scrape(timeout), redraw);

  function plot({ title, unit, binary, lines, requires }) {
    const series = lines.map(([name, key]) => ({ name, values: sampler.series[key] ?? [] }));
    return (!requires || sampler[requires]) && h(Plot, { title, unit, binary, series, span: SPAN });
  }

  function render() {
    const description = `Metrics of ${cluster.localMember()?.name ?? "this member"} for the last two minutes, collected while this view is open. Open another member's console to see its metrics.`;
    return h("div", {}, heading("Rates"), h("p", { class: "muted subtitle" }, description), h("div", { class: "plots" }, PLOTS.map(plot)));
  }

  return { render, start: () => poller.start(), stop: () => poller.stop(), freshness: () => poller };
}
