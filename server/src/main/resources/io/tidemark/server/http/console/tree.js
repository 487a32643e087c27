// The key tree. It keeps which folders are expanded, and asks for the keys of only those.

import { amend } from "./address.js";
import { call, PERMISSION_DENIED } from "./api.js";
import { escapeToString, fromBase64, renderName, toBase64, truncate } from "./bytes.js";
import { describeFailure, failureNotice } from "./failures.js";
import { count, short } from "./format.js";
import { h, memo } from "./ui.js";

const PAGE_SIZE = 200;
const MAX_LIMIT = 1000;

// Lists the first children of a folder, all at one revision.
async function list(request, wanted, signal) {
  const children = [];
  let { revision } = request;
  let page;
  do {
    page = await call("/console/api/children", { ...request, revision, after: children.at(-1)?.key, limit: Math.min(MAX_LIMIT, wanted - children.length) }, signal);
    children.push(...(page.children ?? []));
    if (revision === "0") revision = page.header.revision;
  } while (page.more && children.length < wanted);
  return { children, more: Boolean(page.more) };
}

async function listCounts(request, wanted, signal) {
  const { children } = await list({ ...request, count: true }, wanted, signal);
  return new Map(children.map((child) => [child.key, Number(child.count ?? 0)]));
}

// Keys are in Base64 throughout, as in the responses, so that they can be compared and looked up.
export class KeyTree {
  expanded = new Set();
  pages = new Map();
  focusedId = null;

  /** The row to scroll to once it is rendered. Nothing else scrolls the tree. */
  soughtId = null;

  constructor(queries, { redraw, showError }) {
    Object.assign(this, { queries, redraw, showError });
  }

  /** Expands the folders on the path to a key. */
  reveal({ key, prefix, separator }) {
    const [path, mark] = [key, separator].map((bytes) => atob(toBase64(bytes)));
    for (let at = path.indexOf(mark, prefix.length); at >= 0; at = path.indexOf(mark, at + mark.length)) this.expanded.add(btoa(path.slice(0, at + mark.length)));
    this.soughtId = this.focusedId = `key ${toBase64(key)}`;
  }

  render(page) {
    const rows = [];
    const root = this.addRows(rows, page, { key: toBase64(page.prefix), level: 0 });
    const selectedId = page.key && `key ${toBase64(page.key)}`;
    const notice = root.data ? h("p", { class: "muted" }, "No keys found.") : root.failure ? failureNotice(root.failure, "these keys", page.revision) : h("p", { class: "muted" }, "Loading…");
    const draw = (row) => {
      const state = { focused: row.id === this.focusedId, selected: row.id === selectedId, sought: row.id === this.soughtId };
      return memo(row.id, [row.level, row.parent.key, row.open, row.count, row.note, ...Object.values(state)], () => this.row(row, state));
    };
    const focused = rows.some((row) => row.id === this.focusedId);
    const props = { class: "tree", role: "tree", tabindex: "0", "aria-label": "Keys", "aria-busy": String(root.outdated), "aria-activedescendant": focused ? "focused-row" : null };
    return h("div", { ...props, onscroll: () => (this.soughtId = null), onkeydown: (event) => this.onKeyDown(event, rows) }, rows.length ? rows.map(draw) : notice);
  }

  // Appends the rows of an expanded folder, and returns the result of its listing.
  addRows(rows, page, parent) {
    const request = { prefix: parent.key, separator: toBase64(page.separator), revision: String(page.revision) };
    const wanted = PAGE_SIZE * (this.pages.get(parent.key) ?? 1);
    const slot = `${request.separator} ${parent.key}`;
    const options = { edition: page.edition, extent: wanted };
    const listing = this.queries.ask(`folder ${slot}`, page.revision, (signal) => list(request, wanted, signal).catch((failure) => this.reportDenial(failure, slot)), options);
    const { children = [], more } = listing.data ?? {};
    // Counting can be slow, so it is a separate request that does not delay the listing.
    const counts = children.some((child) => child.folder) ? this.queries.ask(`counts ${slot}`, page.revision, (signal) => listCounts(request, wanted, signal), { ...options, background: true }) : {};
    const level = parent.level + 1;
    for (const { key, folder = false } of children) {
      const row = { id: `${folder ? "folder" : "key"} ${key}`, key, folder, level, parent, open: folder && this.expanded.has(key), count: counts.outdated ? undefined : counts.data?.get(key) };
      rows.push(row);
      if (!row.open) continue;
      const inner = this.addRows(rows, page, row);
      if (!inner.data && inner.failure) rows.push({ id: `failure ${key}`, level: level + 1, parent: row, note: `Cannot load these keys: ${describeFailure(inner.failure)}` });
    }
    if (more) rows.push({ id: `more ${parent.key}`, level, parent, more });
    return listing;
  }

  reportDenial(failure, slot) {
    // A denied listing is repeated as the store changes, which should not repeat the alert.
    if (failure.code === PERMISSION_DENIED && this.deniedSlot !== slot) {
      this.deniedSlot = slot;
      this.showError(failure);
    }
    throw failure;
  }

  row(row, { focused, selected, sought }) {
    const ref = (element) => {
      if (!element || this.soughtId !== row.id) return;
      this.soughtId = null;
      element.scrollIntoView({ block: "nearest" });
    };
    const style = { paddingLeft: `${0.6 + (row.level - 1) * 1.1}rem` };
    const props = (kind) => ({ role: "treeitem", "aria-level": String(row.level), id: focused ? "focused-row" : null, class: `${kind} ${focused ? "focused" : ""}`, style, onclick: () => this.activate(row), ref: sought ? ref : null });
    if (row.note) return h("div", props("error"), row.note);
    if (row.more) return h("div", props("load-more"), `Load ${PAGE_SIZE} more…`);
    const key = fromBase64(row.key);
    const name = key.subarray(fromBase64(row.parent.key).length);
    if (!row.folder) {
      const label = name.length === 0 ? h("em", {}, "(key equals the prefix)") : renderName(name, 300);
      return h("div", { ...props(""), "aria-selected": String(selected), title: escapeToString(truncate(key, 1000)) }, h("span", { class: "expander" }), label);
    }
    const counted = row.count !== undefined;
    return h(
      "div",
      { ...props("folder"), "aria-expanded": String(row.open) },
      h("span", { class: "expander" }, row.open ? "▾" : "▸"),
      renderName(name, 300),
      h("span", { class: "count", title: counted ? `${count(row.count)} keys` : "" }, counted ? short(row.count) : ""),
    );
  }

  activate(row) {
    if (!row || row.note) return;
    this.focusedId = row.id;
    this.soughtId = null;
    if (row.more) this.pages.set(row.parent.key, (this.pages.get(row.parent.key) ?? 1) + 1);
    else if (!row.folder) amend({ key: row.key });
    else if (this.expanded.delete(row.key)) this.pages.delete(row.key);
    else this.expanded.add(row.key);
    this.redraw();
  }

  onKeyDown(event, rows) {
    const index = rows.findIndex(({ id }) => id === this.focusedId);
    const row = rows[index];
    const go = (to) => {
      this.soughtId = this.focusedId = rows[Math.max(0, Math.min(rows.length - 1, to))]?.id;
      this.redraw();
    };
    const actions = {
      ArrowDown: () => go(index + 1),
      ArrowUp: () => go(index < 0 ? rows.length - 1 : index - 1),
      Home: () => go(0),
      End: () => go(rows.length - 1),
      PageDown: () => go(index + 20),
      PageUp: () => go(index - 20),
      Enter: () => this.activate(row),
      " ": () => this.activate(row),
      ArrowRight: () => (row?.folder && !row.open ? this.activate(row) : go(index + 1)),
      ArrowLeft: () => (row?.open ? this.activate(row) : go(rows.indexOf(row?.parent))),
    };
    if (!actions[event.key] || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    actions[event.key]();
  }
}
