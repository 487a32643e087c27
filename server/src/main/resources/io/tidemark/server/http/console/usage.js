// The key tree by size. Each folder is scanned when it is expanded, a page at a time.

import { amend } from "./address.js";
import { call, LOW_PRIORITY } from "./api.js";
import { bytesEqual, fromBase64, renderName, toBase64 } from "./bytes.js";
import { describeFailure } from "./failures.js";
import { age, count, size } from "./format.js";
import { button, h, table } from "./ui.js";

const LIMIT = 50;
const FIELDS = ["keys", "current_bytes", "history_bytes", "recent_writes"];

function add(sum, part = {}) {
  for (const field of FIELDS) sum[field] = (sum[field] ?? 0) + Number(part[field] ?? 0);
  return sum;
}

async function scan(prefix, separator, signal, report) {
  const startedAt = Date.now();
  const request = { prefix: toBase64(prefix), separator: toBase64(separator), limit: LIMIT };
  const bytes = (usage) => usage.current_bytes + usage.history_bytes;
  const sums = new Map();
  const total = add({});
  let first;
  do {
    const page = await call("/console/api/usage", request, signal, LOW_PRIORITY);
    first ??= page;
    for (const child of page.children ?? []) sums.set(child.key, add(sums.get(child.key) ?? { key: fromBase64(child.key) }, child));
    add(total, page.total);
    request.cursor = page.cursor;
    report(`Scanning: ${count(total.keys)} of ${count(first.count ?? 0)} keys, ${size(bytes(total))}`);
  } while (request.cursor);
  const note = `${sums.size > LIMIT ? `The ${LIMIT} largest. ` : ""}Revision ${count(first.header.revision)}, with the writes of the ${Math.ceil((first.recent_millis ?? 0) / 1000)} s before.`;
  return { startedAt, total, note, quotas: first.quotas ?? [], children: [...sums.values()].sort((a, b) => bytes(b) - bytes(a)).slice(0, LIMIT) };
}

export class UsageTree {
  expanded = new Set();
  measurements = 0;

  constructor(queries, redraw) {
    Object.assign(this, { queries, redraw });
  }

  render({ prefix, separator, revision }) {
    const { data } = this.ask(prefix, separator);
    const again = () => {
      this.measurements++;
      this.redraw();
    };
    // The sizes do not follow the store, and exist only for the current revision.
    const status = data ? `Sizes from ${age(data.startedAt)} ago${revision ? `, not of revision ${count(revision)}` : ""}` : "";
    const rows = [data && row("total", h("td", {}, "Total"), data.total), ...this.rows(prefix, separator, 0)];
    return h("div", { class: "usage" }, h("div", { class: "toolbar" }, h("span", {}, status), button("Measure again", null, again)), table("", ["Prefix", "Keys", "Current", "History", "Recent writes"], rows), data?.quotas.length ? quotaTable(data.quotas) : null);
  }

  ask(prefix, separator) {
    const slot = `usage ${this.measurements} ${toBase64(separator)} ${toBase64(prefix)}`;
    return this.queries.ask(slot, null, (signal, report) => scan(prefix, separator, signal, report), { background: true });
  }

  toggle(id) {
    if (!this.expanded.delete(id)) this.expanded.add(id);
    this.redraw();
  }

  rows(prefix, separator, level) {
    const { data, failure, progress } = this.ask(prefix, separator);
    const style = { paddingLeft: `${0.6 + level * 1.1}rem` };
    const rows = (data?.children ?? []).flatMap((child) => {
      const id = toBase64(child.key);
      const name = child.key.subarray(prefix.length);
      const isFolder = bytesEqual(name.subarray(-separator.length), separator);
      const open = isFolder && this.expanded.has(id);
      const label = [h("span", { class: "expander" }, isFolder ? (open ? "▾" : "▸") : ""), name.length ? renderName(name, 300) : "(key equals the prefix)"];
      const action = button(label, null, () => (isFolder ? this.toggle(id) : amend({ key: id })), { "aria-expanded": isFolder ? String(open) : null });
      return [row(`${level} ${id}`, h("td", { class: "key", style }, action), child), ...(open ? this.rows(child.key, separator, level + 1) : [])];
    });
    const note = data?.note ?? (failure ? `The scan failed: ${describeFailure(failure)}` : progress ?? "Scanning…");
    return [...rows, h("tr", { key: `note ${toBase64(prefix)}`, class: "note" }, h("td", { colspan: "5", class: "muted", style }, note))];
  }
}

function quotaTable(quotas) {
  const rows = quotas.map((quota) => {
    const usage = (format, used, limit) => `${quota.counting ? "counting" : format(Number(used ?? 0))}${Number(limit ?? 0) ? ` of ${format(Number(limit))}` : ""}`;
    const cells = [usage(count, quota.keys, quota.max_keys), usage(size, quota.used_bytes, quota.max_bytes)];
    return h("tr", { key: quota.prefix }, h("td", { class: "key" }, renderName(fromBase64(quota.prefix), 300)), cells.map((cell) => h("td", { class: "number" }, cell)));
  });
  return table("quotas", ["Quota", "Keys", "Size"], rows);
}

function row(key, name, usage) {
  const cells = [count(usage.keys), size(usage.current_bytes), size(usage.history_bytes), count(usage.recent_writes)];
  return h("tr", { key }, name, cells.map((cell) => h("td", { class: "number" }, cell)));
}
