// Parses the subset of the Prometheus text format that a member exports.

const LINE = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})?\s+(\S+)/;
const LABEL = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/g;

/** Returns a map from each wanted metric name to its samples, as { labels, value }. */
export function parse(text, wanted) {
  const result = new Map();
  for (const line of text.split("\n")) {
    if (line === "" || line[0] === "#") continue;
    const match = LINE.exec(line);
    if (!match || !wanted.has(match[1])) continue;
    const labels = {};
    for (const [, name, value] of (match[2] ?? "").matchAll(LABEL)) labels[name] = value;
    if (!result.has(match[1])) result.set(match[1], []);
    result.get(match[1]).push({ labels, value: Number(match[3]) });
  }
  return result;
}

/** Returns the sum of the samples whose labels match the filter, or null if there are none. */
export function sum(samples, name, filter = () => true) {
  const list = (samples.get(name) ?? []).filter((sample) => filter(sample.labels));
  return list.length ? list.reduce((total, sample) => total + sample.value, 0) : null;
}

/**
 * Estimates a quantile of a histogram's observations between two scrapes, like PromQL's
 * histogram_quantile. Returns it in the metric's unit, or null if there were no observations.
 */
export function quantile(before, after, name, q) {
  const bounds = buckets(after, name);
  const earlier = new Map(buckets(before, name));
  const counts = bounds.map(([bound, total]) => [bound, total - (earlier.get(bound) ?? 0)]);
  const all = counts.length ? counts[counts.length - 1][1] : 0;
  if (all <= 0) return null;
  let below = 0;
  let low = 0;
  for (const [bound, total] of counts) {
    if (total >= q * all) {
      if (bound === Infinity) return low;
      return low + ((bound - low) * (q * all - below)) / Math.max(1, total - below);
    }
    below = total;
    low = bound;
  }
  return low;
}

function buckets(samples, name) {
  const totals = new Map();
  for (const { labels, value } of samples.get(`${name}_bucket`) ?? []) {
    const bound = labels.le === "+Inf" ? Infinity : Number(labels.le);
    totals.set(bound, (totals.get(bound) ?? 0) + value);
  }
  return [...totals].sort((a, b) => a[0] - b[0]);
}
