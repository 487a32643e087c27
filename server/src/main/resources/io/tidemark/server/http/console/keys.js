// The Keys view: the key tree on the left, the value and its history on the right, and above them
// the slider that selects the revision.

import { call, isAbort, UNAVAILABLE } from "./api.js";
import { fromBase64, toBase64, formatInput, parseInput } from "./bytes.js";
import { button, h, heading } from "./dom.js";
import { HistoryView } from "./history.js";
import { kubernetesLines } from "./kubernetes.js";
import { Timeline } from "./timeline.js";
import { KeyTree, separatorOf } from "./tree.js";
import { UsageTree } from "./usage.js";
import { ValueView } from "./value.js";

// Debounces the slider, which fires many events while it is dragged.
const DEBOUNCE_MS = 90;

// Reloads for new revisions are at least FOLLOW_MIN_MS apart, or FOLLOW_FACTOR times the duration
// of the previous reload if that is longer.
const FOLLOW_MIN_MS = 1500;
const FOLLOW_FACTOR = 20;

export function create({ cluster, showError }) {
  const timeline = new Timeline(() => onRevisionChange());
  const tree = new KeyTree({ onSelect: (key) => selectKey(key), onFailure });
  const usage = new UsageTree((key) => selectKey(key));
  const value = new ValueView();
  const history = new HistoryView({ onVersion: (revision) => timeline.go(revision), onVersions: (revisions) => timeline.mark(revisions), onFailure });
  const prefix = h("input", { type: "search", class: "prefix", placeholder: "Key or prefix", "aria-label": "Prefix", spellcheck: "false", autocomplete: "off" });
  const separator = h("input", { type: "text", class: "separator", value: "/", "aria-label": "Path separator", title: "Path separator", spellcheck: "false" });
  // A form with two inputs needs a submit button for Enter to submit it.
  const enter = h("button", { type: "submit", hidden: true }, "Go");
  const bySize = button("By size", "Show what fills the store now, largest first", () => showUsage(usage.element.hidden), { class: "by-size", "aria-pressed": "false" });
  const form = h("form", { class: "toolbar", onsubmit: submit }, prefix, separator, bySize, enter);
  const left = h("div", { class: "pane left" }, form, tree.element, usage.element);
  const right = h("div", { class: "pane right" }, value.element, history.element);
  const element = h("div", { class: "keys" }, heading("Keys", "Move the slider to browse earlier revisions."), timeline.element, h("div", { class: "panes" }, left, right));

  let selectedKey = null;
  let active = false;
  let loadedRevision = -1;
  let updatedAt = 0;
  let lastFailure = null;
  let loading = null;
  let debounceTimer;
  let following;
  let valueAborter = new AbortController();

  function onFailure(failure) {
    lastFailure = failure;
    showError(failure);
  }

  // Waits for requests that reload the whole view, and records the time at which it was current.
  async function track(...requests) {
    const attempt = (loading = { startedAt: Date.now(), earlierFailure: lastFailure });
    loadedRevision = cluster.localMember()?.revision ?? 0;
    await Promise.all(requests);
    if (loading !== attempt) return;
    loading = null;
    if (lastFailure !== attempt.earlierFailure) return;
    lastFailure = null;
    updatedAt = attempt.startedAt;
  }

  function reload(treeRequest = tree.setRevision(timeline.revision)) {
    return track(treeRequest, open(), timeline.loadTime(), selectedKey === null ? null : history.open(selectedKey, timeline.revision));
  }

  function onRevisionChange() {
    clearTimeout(debounceTimer);
    element.classList.toggle("past", !timeline.follows);
    history.setRevision(timeline.revision);
    debounceTimer = setTimeout(reloadAtRevision, DEBOUNCE_MS);
  }

  function reloadAtRevision() {
    track(tree.setRevision(timeline.revision), open(), timeline.loadTime());
  }

  function showUsage(shown) {
    usage.element.hidden = !shown;
    tree.element.hidden = shown;
    bySize.setAttribute("aria-pressed", String(shown));
    if (shown) usage.start(parseInput(prefix.value), separatorOf(separator.value));
    else usage.aborter.abort();
  }

  async function submit(event) {
    event?.preventDefault();
    showUsage(!usage.element.hidden);
    const bytes = parseInput(prefix.value);
    await reload(tree.start(bytes, separatorOf(separator.value)));
    if (event && active && bytes.length > 0 && (await exists(bytes))) await selectKey(bytes);
  }

  async function exists(key) {
    try {
      const response = await call("/v3/kv/range", { key: toBase64(key), count_only: true, serializable: true, revision: String(timeline.revision) });
      return Boolean(response.count);
    } catch {
      return false;
    }
  }

  async function selectKey(key) {
    selectedKey = key;
    tree.selectedKey = key;
    timeline.mark([]);
    value.blank("Loading…", "");
    await Promise.all([open(), history.open(key, timeline.revision)]);
  }

  async function open() {
    if (selectedKey === null) return;
    valueAborter.abort();
    valueAborter = new AbortController();
    const key = selectedKey;
    try {
      const response = await call("/v3/kv/range", { key: toBase64(key), serializable: true, revision: String(timeline.revision) }, valueAborter.signal);
      const kv = response.kvs && { ...response.kvs[0], key, value: fromBase64(response.kvs[0].value) };
      if (kv) value.open(kv, await kubernetesLines(kv, valueAborter.signal));
      else value.blank("Key not found", timeline.follows ? "The key does not exist at the current revision. Any retained versions are listed below." : "The key did not exist at this revision.");
    } catch (failure) {
      if (!isAbort(failure)) onFailure(failure);
    }
  }

  // Reloads the view when the current revision advances or a reload failed, backing off if reloads are slow.
  async function follow(revision) {
    if (loading) return;
    const unchanged = !timeline.follows || revision === loadedRevision;
    if (unchanged && !lastFailure) updatedAt = Math.max(updatedAt, cluster.memberPoller.updatedAt);
    if (following || (unchanged && lastFailure?.code !== UNAVAILABLE)) return;
    following = true;
    const startTime = performance.now();
    await reload();
    const pause = Math.max(FOLLOW_MIN_MS, FOLLOW_FACTOR * (performance.now() - startTime));
    setTimeout(() => {
      following = false;
    }, pause);
  }

  function update() {
    usage.update();
    const localMember = cluster.localMember();
    if (!localMember) return;
    timeline.bounds(localMember.compacted, localMember.revision);
    if (active) follow(localMember.revision);
  }

  async function start(parameters) {
    update();
    if (parameters.has("prefix")) prefix.value = formatInput(fromBase64(parameters.get("prefix")));
    const revision = Number(parameters.get("rev") ?? 0);
    if (revision > 0) timeline.go(revision);
    active = true;
    await (loadedRevision === -1 || parameters.has("prefix") ? submit() : reload());
    if (active && parameters.has("key")) {
      const key = fromBase64(parameters.get("key"));
      await selectKey(key);
      if (active) await tree.reveal(key);
    }
  }

  return {
    element,
    start,
    stop() {
      active = false;
      loading = null;
      showUsage(false);
      clearTimeout(debounceTimer);
      for (const aborter of [valueAborter, tree.aborter, history.aborter, timeline.aborter]) aborter?.abort();
    },
    freshness: () => cluster.localFreshness(updatedAt, lastFailure),
    update,
    keys: {
      "/": () => prefix.select(),
      "[": () => timeline.step(-1),
      "]": () => timeline.step(1),
      "{": () => timeline.step(-100),
      "}": () => timeline.step(100),
      n: () => timeline.go(timeline.newest),
      ",": () => history.step(1),
      ".": () => history.step(-1),
      t: () => value.format("text"),
      j: () => value.format("json"),
      f: () => value.format("fields"),
      x: () => value.format("hex"),
      k: () => tree.element.focus(),
    },
  };
}
