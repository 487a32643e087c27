// The key tree. Folders are loaded lazily, one page at a time, so only expanded folders are fetched
// and rendered.

import { call, isAbort } from "./api.js";
import { fromBase64, escapeToString, bytesEqual, renderBytes, startsWith, toBase64 } from "./bytes.js";
import { count, h, short, show } from "./dom.js";

const PAGE_SIZE = 200;

function folder(key, level) {
  return { key, level, folder: true, open: false, children: [], more: false, count: null };
}

export class KeyTree {
  /** onSelect(key) runs when the user selects a key, and onFailure(error) when a request fails. */
  constructor({ onSelect, onFailure }) {
    this.onSelect = onSelect;
    this.onFailure = onFailure;
    this.root = folder(new Uint8Array(0), 0);
    this.separator = new TextEncoder().encode("/");
    this.revision = 0;
    this.selectedKey = null;
    this.focused = null;
    this.aborter = new AbortController();
    this.element = h("div", { class: "tree", role: "tree", tabindex: "0", "aria-label": "Keys" });
    this.element.addEventListener("keydown", (event) => this.key(event));
    this.element.addEventListener("click", (event) => {
      const row = event.target.closest("[role=treeitem]");
      if (row) this.activate(this.rows()[Number(row.dataset.row)]);
    });
  }

  /** Shows the keys under a prefix. */
  async start(prefix, separator) {
    this.separator = separator;
    this.root = folder(prefix, 0);
    this.root.open = true;
    this.focused = null;
    show(this.element);
    await this.reload();
  }

  /** Switches to another revision; 0 means the current one. */
  async setRevision(revision) {
    if (revision !== this.revision) this.clearCounts(this.root);
    this.revision = revision;
    await this.reload();
  }

  // Key counts are valid for one revision only, so clear them to avoid showing stale numbers.
  clearCounts(node) {
    for (const child of node.children) {
      if (!child.folder) continue;
      child.count = null;
      this.clearCounts(child);
    }
  }

  /** Reloads every expanded folder, and aborts the requests in flight. */
  async reload() {
    this.aborter.abort();
    this.aborter = new AbortController();
    const signal = this.aborter.signal;
    try {
      await this.refresh(this.root, signal);
      if (!signal.aborted) this.draw();
      await this.loadCounts(this.root, signal);
    } catch (failure) {
      this.failed(failure);
      return;
    }
    // Not awaited, because counting can be slow and is repeated for each expanded folder.
    this.loadDescendantCounts(this.root, signal).catch((failure) => this.failed(failure));
  }

  failed(failure) {
    if (!isAbort(failure)) this.onFailure(failure);
  }

  async refresh(node, signal) {
    const existing = new Map(node.children.filter((child) => child.folder).map((child) => [toBase64(child.key), child]));
    const wanted = Math.max(PAGE_SIZE, Math.min(node.children.length, 1000));
    const page = await this.page(node, null, wanted, signal);
    node.children = page.children.map((child) => Object.assign(existing.get(toBase64(child.key)) ?? child, { count: existing.get(toBase64(child.key))?.count ?? null }));
    node.more = page.more;
    await Promise.all(node.children.filter((child) => child.open).map((child) => this.refresh(child, signal)));
  }

  async page(node, after, limit, signal, counted = false) {
    const request = { prefix: toBase64(node.key), separator: toBase64(this.separator), revision: String(this.revision), limit, count: counted };
    if (after) request.after = toBase64(after);
    const response = await call("/console/api/children", request, signal);
    const children = (response.children ?? []).map((child) => {
      const key = fromBase64(child.key);
      return child.folder ? Object.assign(folder(key, node.level + 1), { count: counted ? Number(child.count ?? 0) : null }) : { key, level: node.level + 1, folder: false, size: Number(child.value_size ?? 0) };
    });
    return { children, more: Boolean(response.more), count: Number(response.count ?? 0) };
  }

  // Loads the key counts of a node's folders. This is a separate request so that it does not delay
  // the listing.
  async loadCounts(node, signal) {
    const counted = await this.page(node, null, Math.min(1000, Math.max(1, node.children.length)), signal, true);
    node.count = counted.count;
    for (const child of counted.children) {
      const shownChild = node.children.find((other) => other.folder && child.folder && bytesEqual(other.key, child.key));
      if (shownChild) shownChild.count = child.count;
    }
    this.draw();
  }

  async loadDescendantCounts(node, signal) {
    for (const child of node.children.filter((below) => below.open)) {
      await this.loadCounts(child, signal);
      await this.loadDescendantCounts(child, signal);
    }
  }

  async toggle(node, open = !node.open) {
    node.open = open;
    if (open && node.children.length === 0) await this.loadNextPage(node);
    this.draw();
  }

  async loadNextPage(node) {
    const signal = this.aborter.signal;
    try {
      const last = node.children[node.children.length - 1];
      const page = await this.page(node, last?.key ?? null, PAGE_SIZE, signal);
      node.children.push(...page.children);
      node.more = page.more;
      this.draw();
      if (node.children.length <= PAGE_SIZE) await this.loadCounts(node, signal);
    } catch (failure) {
      this.failed(failure);
    }
  }

  /** Expands the loaded folders on the path to a key, and selects the key. */
  async reveal(key) {
    this.selectedKey = key;
    let node = this.root;
    for (let next = node; next; ) {
      node = next;
      next = node.children.find((child) => child.folder && startsWith(key, child.key));
      if (next && !next.open) await this.toggle(next, true);
    }
    this.draw();
  }

  async activate(row) {
    if (!row) return;
    this.focused = row;
    if (row.loadMoreOf) await this.loadNextPage(row.loadMoreOf);
    else if (row.node.folder) await this.toggle(row.node);
    else {
      this.selectedKey = row.node.key;
      this.draw();
      this.onSelect(row.node.key);
    }
  }

  rows() {
    const rows = [];
    const visit = (node) => {
      for (const child of node.children) {
        rows.push({ node: child, parent: node });
        if (child.folder && child.open) visit(child);
      }
      if (node.more) rows.push({ loadMoreOf: node, parent: node });
    };
    visit(this.root);
    return rows;
  }

  isFocused(row) {
    const focused = this.focused;
    if (!focused) return false;
    return row.loadMoreOf ? focused.loadMoreOf === row.loadMoreOf : !focused.loadMoreOf && bytesEqual(focused.node.key, row.node.key) && focused.node.folder === row.node.folder;
  }

  draw() {
    const rows = this.rows();
    show(this.element, rows.length ? rows.map((row, i) => this.row(row, i)) : h("p", { class: "muted" }, "No keys found."));
    const focused = this.element.querySelector(".focused");
    focused?.scrollIntoView({ block: "nearest" });
    if (focused) this.element.setAttribute("aria-activedescendant", focused.id);
    else this.element.removeAttribute("aria-activedescendant");
  }

  row(row, i) {
    const level = (row.loadMoreOf ? row.loadMoreOf.level : row.parent.level) + 1;
    const props = { role: "treeitem", "aria-level": String(level), "data-row": String(i), id: `row-${i}`, class: this.isFocused(row) ? "focused" : "", style: { paddingLeft: `${0.6 + (level - 1) * 1.1}rem` } };
    if (row.loadMoreOf) return h("div", { ...props, class: `${props.class} load-more` }, `Load ${PAGE_SIZE} more…`);
    const { node, parent } = row;
    const name = node.key.subarray(parent.key.length);
    if (!node.folder) {
      const selectedKey = this.selectedKey !== null && bytesEqual(this.selectedKey, node.key);
      const label = name.length === 0 ? h("em", {}, "(key equals the prefix)") : renderBytes(name, { maxBytes: 300 });
      return h("div", { ...props, "aria-selected": String(selectedKey), title: escapeToString(node.key.subarray(0, 1000)) }, h("span", { class: "expander" }), label);
    }
    return h(
      "div",
      { ...props, class: `${props.class} folder`, "aria-expanded": String(node.open) },
      h("span", { class: "expander" }, node.open ? "▾" : "▸"),
      renderBytes(name, { maxBytes: 300 }),
      h("span", { class: "count", title: node.count === null ? "" : `${count(node.count)} keys` }, node.count === null ? "" : short(node.count)),
    );
  }

  key(event) {
    const rows = this.rows();
    const index = rows.findIndex((row) => this.isFocused(row));
    const go = (to) => {
      this.focused = rows[Math.max(0, Math.min(rows.length - 1, to))];
      this.draw();
    };
    const row = rows[index];
    const node = row?.node;
    const actions = {
      ArrowDown: () => go(index + 1),
      ArrowUp: () => go(index < 0 ? rows.length - 1 : index - 1),
      Home: () => go(0),
      End: () => go(rows.length - 1),
      PageDown: () => go(index + 20),
      PageUp: () => go(index - 20),
      Enter: () => this.activate(row),
      " ": () => this.activate(row),
      ArrowRight: () => (node?.folder && !node.open ? this.toggle(node, true) : go(index + 1)),
      ArrowLeft: () => (node?.folder && node.open ? this.toggle(node, false) : go(rows.findIndex((other) => other.node === row?.parent))),
    };
    if (!actions[event.key] || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    actions[event.key]();
  }
}

/** Encodes the separator that the user entered; the default is "/". */
export function separatorOf(text) {
  return new TextEncoder().encode(text === "" ? "/" : text);
}
