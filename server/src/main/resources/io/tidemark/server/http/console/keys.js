// The Keys view: the key tree on the left, the value and its history on the right, and above them
// the slider that selects the revision.

import { amend, currentAddress, navigationCount } from "./address.js";
import { formatInput, parseInput, toBase64, utf8 } from "./bytes.js";
import { compactedTitle } from "./failures.js";
import { count } from "./format.js";
import { HistoryView, selectVersion } from "./history.js";
import { Queries } from "./queries.js";
import { stepRevision, Timeline } from "./timeline.js";
import { KeyTree } from "./tree.js";
import { button, editPrefix, empty, field, h, heading, toolbar } from "./ui.js";
import { UsageTree } from "./usage.js";
import { preferFormat, readKey, valueSection, ValueView } from "./value.js";

const DEFAULT_SEPARATOR = "/";

export function create({ cluster, redraw, showError }) {
  const queries = new Queries(redraw);
  const timeline = new Timeline(queries, redraw);
  const tree = new KeyTree(queries, { redraw, showError });
  const usage = new UsageTree(queries, redraw);

  // What the user has unfolded of the selected key. It starts anew with each key.
  let detail = null;

  // Returns what the address selects, and which revisions the member has. Revision 0 is the current one.
  function read(address) {
    const { revision: newest = 1, compacted = 0 } = cluster.lastLocalMember ?? {};
    const [key, separator, revision] = [address.bytes("key"), address.bytes("separator"), address.number("rev")];
    const storeEdition = `${newest} ${compacted}`;
    return {
      key: key.length ? key : null,
      prefix: address.bytes("prefix"),
      separator: separator.length ? separator : utf8(DEFAULT_SEPARATOR),
      bySize: address.text("by") === "size",
      format: address.text("format"),
      revision,
      oldest: Math.max(1, compacted),
      newest,
      storeEdition,
      // What a past revision holds does not change.
      edition: revision && revision <= newest ? "past" : storeEdition,
    };
  }

  function start(address) {
    timeline.cancelDrag();
    const page = read(address);
    const id = page.key && toBase64(page.key);
    if (detail?.id === id) return;
    detail = { id, value: new ValueView(queries, redraw), history: new HistoryView(queries, redraw), showsSecret: false, revisions: [] };
    if (page.key) tree.reveal(page);
  }

  function applyForm(fields, changes = {}) {
    const prefix = parseInput(fields.prefix.value);
    const separator = fields.separator.value;
    queries.retry();
    amend({ prefix: prefix.length ? prefix : null, separator: separator && separator !== DEFAULT_SEPARATOR ? parseInput(separator) : null, ...changes });
    return prefix;
  }

  // A prefix that is itself a key also selects that key.
  async function submit(fields) {
    const key = applyForm(fields);
    if (!key.length) return;
    const navigation = navigationCount();
    const exists = await readKey(key, currentAddress().number("rev"), { count_only: true }).then((response) => response.count, () => false);
    if (exists && navigation === navigationCount()) amend({ key }, { replace: true });
  }

  function form({ prefix, separator, bySize }) {
    const toggleSizes = (event) => applyForm(event.currentTarget.form.elements, { by: bySize ? null : "size" });
    return toolbar(
      submit,
      field(formatInput(prefix), { type: "search", name: "prefix", class: "prefix", placeholder: "Key or prefix", "aria-label": "Prefix" }),
      field(formatInput(separator), { name: "separator", class: "separator", "aria-label": "Path separator", title: "Path separator" }),
      button("By size", "Show what fills the store now, largest first", toggleSizes, { class: "by-size", "aria-pressed": String(bySize) }),
      // A form with two inputs needs a submit button for Enter to submit it.
      h("button", { type: "submit", hidden: true }, "Go"),
    );
  }

  function toggleSecret() {
    detail.showsSecret = !detail.showsSecret;
    redraw();
  }

  function listing(page, gone) {
    // Until the first part of its first snapshot arrives, a standby serves an empty store.
    if (page.newest <= 1 && cluster.standby()?.state === "loading") return h("div", { class: "tree" }, empty("No keys yet", "This standby is loading a snapshot of its source."));
    if (page.bySize) return usage.render(page);
    return gone ? h("div", { class: "tree" }, h("p", { class: "muted" }, "The keys of this revision are no longer known.")) : tree.render(page);
  }

  function render(address) {
    const page = read(address);
    const { key, revision, oldest } = page;
    const gone = revision > 0 && revision < oldest && empty(compactedTitle(revision), ["The oldest revision that is left is ", h("a", { href: address.with({ rev: oldest }) }, count(oldest)), "."]);
    const disclosure = { shown: detail.showsSecret, toggle: toggleSecret };
    const history = key && detail.history.render(page, disclosure);
    detail.revisions = history?.revisions ?? [];
    const value = gone || !key ? valueSection(gone || empty("Select a key", "Its value at the selected revision and its history appear here.")) : detail.value.render(page, disclosure);
    return h(
      "div",
      { class: `keys ${revision ? "past" : ""}` },
      heading("Keys", "Move the slider to browse earlier revisions."),
      timeline.render(page, detail.revisions),
      h("div", { class: "panes" }, h("div", { class: "pane left" }, form(page), listing(page, gone)), h("div", { key: detail.id, class: "pane right" }, value, history?.content)),
    );
  }

  // Selects the previous (1) or next (-1) version.
  function stepVersion(by) {
    const page = read(currentAddress());
    const current = detail.revisions.findIndex((revision) => !page.revision || revision <= page.revision);
    const target = detail.revisions[(current < 0 ? detail.revisions.length : current) + by];
    if (target) selectVersion(target, page.oldest);
  }

  const step = (by) => () => stepRevision(by, read(currentAddress()));
  return {
    start,
    render: (address) => queries.during(() => render(address)),
    stop(left) {
      timeline.cancelDrag();
      queries.suspend();
      if (left) detail = null;
    },
    freshness() {
      const { updatedAt, failure } = queries.freshness();
      return cluster.localFreshness(Math.min(updatedAt, cluster.memberPoller.updatedAt), failure);
    },
    keys: {
      "/": editPrefix,
      "[": step(-1),
      "]": step(1),
      "{": step(-100),
      "}": step(100),
      n: () => amend({ rev: null }),
      ",": () => stepVersion(1),
      ".": () => stepVersion(-1),
      t: () => preferFormat("text"),
      j: () => preferFormat("json"),
      f: () => preferFormat("fields"),
      x: () => preferFormat("hex"),
      k: () => document.querySelector(".tree")?.focus(),
    },
  };
}
