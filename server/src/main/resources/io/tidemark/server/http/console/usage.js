// The key tree by size. Each folder is scanned when it is expanded, a page at a time.

import { call, isAbort } from "./api.js";
import { fromBase64, renderBytes, toBase64 } from "./bytes.js";
import { age, button, count, h, show, size } from "./dom.js";

const LIMIT = 50;
const FIELDS = ["keys", "current_bytes", "history_bytes", "recent_writes"];

function add(sum, part = {}) {
  for (const field of FIELDS) sum[field] = (sum[field] ?? 0) + Number(part[field] ?? 0);
  return sum;
}

export class UsageTree {
  /** onSelect(key) runs when the user selects a key. */
  constructor(onSelect) {
    this.onSelect = onSelect;
    this.aborter = new AbortController();
    this.status = h("span", {});
    this.table = h("table", {});
    const again = button("Measure again", null, () => this.start(this.root.key, this.separator));
    this.element = h("div", { class: "usage", hidden: true }, h("div", { class: "toolbar" }, this.status, again), this.table);
  }

  /** Shows the age of the sizes, which do not follow the store. */
  update() {
    if (this.root) this.status.textContent = `Sizes from ${age(this.startedAt)} ago`;
  }

  /** Measures the keys under a prefix. */
  start(prefix, separator) {
    this.aborter.abort();
    this.aborter = new AbortController();
    this.separator = separator;
    this.root = { key: prefix };
    this.startedAt = Date.now();
    this.update();
    this.expand(this.root, this.aborter.signal);
  }

  async expand(node, signal) {
    Object.assign(node, { children: [], total: null, note: "Scanning…" });
    this.draw();
    const request = { prefix: toBase64(node.key), separator: toBase64(this.separator), limit: LIMIT };
    const sums = new Map();
    const total = add({});
    let first;
    try {
      do {
        const page = await call("/console/api/usage", request, signal, { "grpc-metadata-tidemark-priority": "low" });
        first ??= page;
        for (const child of page.children ?? []) sums.set(child.key, add(sums.get(child.key) ?? { key: fromBase64(child.key) }, child));
        add(total, page.total);
        request.cursor = page.cursor;
        node.note = `Scanning: ${count(total.keys)} of ${count(first.count ?? 0)} keys, ${size(total.current_bytes + total.history_bytes)}`;
        this.draw();
      } while (request.cursor);
    } catch (failure) {
      node.note = isAbort(failure) ? "The scan was stopped." : `The scan failed: ${failure.message}`;
      this.draw();
      return;
    }
    const bytes = (child) => child.current_bytes + child.history_bytes;
    node.children = [...sums.values()].sort((a, b) => bytes(b) - bytes(a)).slice(0, LIMIT);
    node.total = total;
    node.note = `${sums.size > LIMIT ? `The ${LIMIT} largest. ` : ""}Revision ${count(first.header.revision)}, with the writes of the ${Math.ceil((first.recent_millis ?? 0) / 1000)} s before.`;
    this.draw();
  }

  toggle(node) {
    if (!node.children) return this.expand(node, this.aborter.signal);
    if (node.total) node.children = null;
    this.draw();
  }

  rows(parent, level) {
    const style = { paddingLeft: `${0.6 + level * 1.1}rem` };
    const rows = parent.children.flatMap((node) => {
      const name = node.key.subarray(parent.key.length);
      const isFolder = toBase64(name.subarray(-this.separator.length)) === toBase64(this.separator);
      const label = [h("span", { class: "expander" }, isFolder ? (node.children ? "▾" : "▸") : ""), name.length ? renderBytes(name, { maxBytes: 300 }) : "(key equals the prefix)"];
      const action = button(label, null, () => (isFolder ? this.toggle(node) : this.onSelect(node.key)), { "aria-expanded": isFolder && String(Boolean(node.children)) });
      return [row(h("td", { class: "key", style }, action), node), ...(node.children ? this.rows(node, level + 1) : [])];
    });
    return [...rows, h("tr", { class: "note" }, h("td", { colspan: "5", class: "muted", style }, parent.note))];
  }

  draw() {
    const headings = h("tr", {}, ["Prefix", "Keys", "Current", "History", "Recent writes"].map((name) => h("th", {}, name)));
    const total = this.root.total && row(h("td", {}, "Total"), this.root.total);
    show(this.table, h("thead", {}, headings), h("tbody", {}, total, this.rows(this.root, 0)));
  }
}

function row(name, usage) {
  const cells = [count(usage.keys), size(usage.current_bytes), size(usage.history_bytes), count(usage.recent_writes)];
  return h("tr", {}, name, cells.map((cell) => h("td", { class: "number" }, cell)));
}
