// The Watch view: a live feed of events. Events that arrive faster than they can be rendered are
// counted and dropped.

import { ApiError, isAbort, readablePrefix, stream, UNAVAILABLE } from "./api.js";
import { formatInput, fromBase64, prefixEnd, renderBytes, toBase64, parseInput } from "./bytes.js";
import { formatTime, count, h, heading, show } from "./dom.js";
import { kubernetesSummary } from "./kubernetes.js";

const MAX_ROWS = 400;
const RENDER_INTERVAL_MS = 100;
const RETRY_MS = 1000;

function preview(base64) {
  const value = fromBase64(base64);
  return kubernetesSummary(value)?.map((word) => [renderBytes(word, { maxBytes: 160 }), " "]) ?? renderBytes(value, { maxBytes: 160 });
}

export function create({ showError, cluster }) {
  const prefix = h("input", { type: "search", class: "prefix", placeholder: "Key prefix (empty for all keys)", "aria-label": "Prefix", spellcheck: "false", autocomplete: "off" });
  const startRevision = h("input", { type: "text", inputmode: "numeric", class: "revision-input", placeholder: "current", "aria-label": "Start revision", title: "Start revision (empty for the current revision)" });
  const toggle = h("button", { type: "submit", class: "primary" }, "Watch");
  const pauseButton = h("button", { type: "button", onclick: () => togglePause(), title: "Pause (p)" }, "Pause");
  const form = h("form", { class: "toolbar", onsubmit: submit }, prefix, startRevision, toggle, pauseButton);
  const statusLine = h("p", { class: "status", role: "status" });
  const rows = h("tbody", {});
  const table = h("table", { class: "feed" }, h("thead", {}, h("tr", {}, ["Received", "Revision", "Event", "Key", "Value"].map((name) => h("th", {}, name)))), rows);
  const element = h("div", {}, heading("Watch", "Live events, starting at any revision that has not been compacted."), form, statusLine, table);

  // The watch that the user has started, as { start, next }. It outlives its streams.
  let watching = null;
  let active = false;
  let aborter;
  let connected = false;
  let disconnectedAt = 0;
  let paused = false;
  let pending = [];
  let total = 0;
  let skipped = 0;
  let renderTimer;

  function setStatus(text, live = false) {
    statusLine.textContent = text;
    statusLine.classList.toggle("live", live);
  }

  function status() {
    if (!connected) return;
    const skippedText = skipped ? `, ${count(skipped)} not displayed` : "";
    const pendingText = paused && pending.length ? `; ${count(pending.length)} buffered` : "";
    setStatus(`${paused ? "Paused" : "Watching"}: ${count(total)} events${skippedText}${pendingText}.`, !paused);
  }

  function togglePause() {
    paused = !paused;
    pauseButton.textContent = paused ? "Resume" : "Pause";
    draw();
  }

  function markDisconnected() {
    if (connected) disconnectedAt = Date.now();
    connected = false;
  }

  function disconnect() {
    aborter?.abort();
    markDisconnected();
  }

  function stop(text = "Stopped.") {
    disconnect();
    watching = null;
    toggle.textContent = "Watch";
    pauseButton.hidden = true;
    setStatus(text);
  }

  function submit(event) {
    event?.preventDefault();
    if (watching) {
      stop();
      return;
    }
    pending = [];
    total = skipped = disconnectedAt = 0;
    paused = false;
    pauseButton.textContent = "Pause";
    pauseButton.hidden = false;
    show(rows);
    toggle.textContent = "Stop";
    watching = { start: parseInput(prefix.value), next: Number(startRevision.value.replaceAll(/\D/g, "")) || 0 };
    watch(watching);
  }

  // Runs the watch. If the stream fails, reconnects and resumes after the last revision received.
  async function watch(position) {
    disconnect();
    setStatus("Connecting.");
    const { signal } = (aborter = new AbortController());
    const { start } = position;
    const range = start.length ? { key: toBase64(start), range_end: toBase64(prefixEnd(start)) } : { key: "AA==", range_end: "AA==" };
    while (!signal.aborted) {
      try {
        const request = { create_request: { ...range, start_revision: String(position.next), prev_kv: true, fragment: true } };
        await stream("/v3/watch", request, (message) => {
          if (message.canceled) throw new ApiError(cancelReason(message), 11);
          connected = true;
          if (message.created) status();
          if (position.next === 0 && message.created) position.next = Number(message.header.revision) + 1;
          for (const watchEvent of message.events ?? []) {
            // A fragment may end within a revision, which must then be requested again.
            position.next = Math.max(position.next, Number(watchEvent.kv.mod_revision) + (message.fragment ? 0 : 1));
            enqueue(watchEvent);
          }
        }, signal);
        setStatus("The member closed the watch stream. Reconnecting.");
      } catch (failure) {
        if (isAbort(failure) || signal.aborted) return;
        if (failure.code !== UNAVAILABLE) {
          showError(failure);
          stop(failure.message);
          return;
        }
        setStatus(`Watch interrupted: ${failure.message}. Resuming from revision ${count(position.next)}.`);
      }
      markDisconnected();
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }

  function cancelReason(message) {
    const compacted = Number(message.compact_revision ?? 0);
    return message.cancel_reason || (compacted ? `required revision has been compacted; the compact revision is ${count(compacted)}` : "watch canceled");
  }

  function enqueue(watchEvent) {
    total++;
    pending.push({ at: formatTime(), watchEvent });
    if (pending.length > MAX_ROWS) {
      pending.shift();
      skipped++;
    }
    renderTimer ??= setTimeout(draw, RENDER_INTERVAL_MS);
  }

  function draw() {
    clearTimeout(renderTimer);
    renderTimer = undefined;
    status();
    if (paused) return;
    const newRows = pending.reverse().map(({ at, watchEvent }) => row(at, watchEvent));
    pending = [];
    rows.prepend(...newRows);
    while (rows.rows.length > MAX_ROWS) rows.lastElementChild.remove();
  }

  function row(at, { type = "PUT", kv, prev_kv: before }) {
    const deleted = type === "DELETE";
    const kind = deleted ? "delete" : before || kv.version !== "1" ? "update" : "create";
    const link = `#/keys?key=${encodeURIComponent(kv.key)}&rev=${kv.mod_revision}`;
    return h(
      "tr",
      { class: kind },
      h("td", {}, h("time", {}, at)),
      h("td", { class: "number" }, h("a", { href: link, title: "Browse the keys at this revision" }, count(BigInt(kv.mod_revision)))),
      h("td", {}, h("span", { class: `pill ${kind}` }, kind)),
      h("td", { class: "key" }, renderBytes(fromBase64(kv.key), { maxBytes: 300 })),
      h("td", { class: "text" }, deleted ? h("s", {}, before ? preview(before.value) : "") : preview(kv.value)),
    );
  }

  pauseButton.hidden = true;
  setStatus("Not watching.");
  return {
    element,
    async start() {
      active = true;
      if (watching) return void watch(watching);
      if (total > 0) return;
      const readable = prefix.value === "" ? await readablePrefix() : "";
      prefix.value ||= formatInput(fromBase64(readable));
      if (active && !watching) submit();
    },
    stop() {
      active = false;
      disconnect();
    },
    freshness: () => (watching ? cluster.localFreshness(connected ? Date.now() : disconnectedAt) : { stale: false }),
    update() {
      startRevision.placeholder = cluster.localMember() ? `rev ${count(cluster.localMember().revision)}` : "current";
    },
    keys: { "/": () => prefix.select(), p: () => watching && togglePause() },
  };
}
