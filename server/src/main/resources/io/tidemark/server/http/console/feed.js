// The Watch view: a live feed of events.

import { amend, keyLink } from "./address.js";
import { PERMISSION_DENIED, readablePrefix } from "./api.js";
import { formatInput, fromBase64, parseInput, renderBytes, renderName, toBase64 } from "./bytes.js";
import { failureNotice } from "./failures.js";
import { count } from "./format.js";
import { isSecret, kubernetesSummary } from "./kubernetes.js";
import { button, editPrefix, empty, field, h, heading, memo, table, toolbar } from "./ui.js";
import { Watch } from "./watch.js";

const PREVIEW = { maxBytes: 160 };

function preview({ key, value: base64, mod_revision: revision }) {
  const value = fromBase64(base64);
  const words = kubernetesSummary(value)?.map((word) => [renderBytes(word, PREVIEW), " "]);
  if (!isSecret(value)) return words ?? renderBytes(value, PREVIEW);
  return [words ?? "v1 Secret ", h("a", { href: keyLink(fromBase64(key), revision), title: "Open the key, where you can show its data" }, "(data hidden)")];
}

// Returns the cells of an event, which are all that the feed keeps of its values.
function cells({ type = "PUT", kv, prev_kv: before }) {
  const deleted = type === "DELETE";
  const kind = deleted ? "delete" : before || kv.version !== "1" ? "update" : "create";
  const key = fromBase64(kv.key);
  return [
    h("td", { class: "number" }, h("a", { href: keyLink(key, kv.mod_revision), title: "Browse the keys at this revision" }, count(BigInt(kv.mod_revision)))),
    h("td", {}, h("span", { class: `pill ${kind}` }, kind)),
    h("td", { class: "key" }, renderName(key, 300)),
    h("td", { class: "text" }, deleted ? h("s", {}, before && preview(before)) : preview(kv)),
  ];
}

function status({ connected, note, paused, total, skipped, pending }) {
  if (!connected) return note;
  const skippedText = skipped ? `, ${count(skipped)} not displayed` : "";
  const pendingText = paused && pending.length ? `; ${count(pending.length)} buffered` : "";
  return `${paused ? "Paused" : "Watching"}: ${count(total)} events${skippedText}${pendingText}.`;
}

function explain(failure) {
  return failure.code === PERMISSION_DENIED ? failureNotice(failure, "all keys with this prefix") : empty("The watch has ended", failure.message);
}

export function create({ cluster, redraw }) {
  // The watch of the last address. It resumes when the user returns to that address.
  let watch = null;
  let watchedId = null;
  let starts = 0;

  function start(address) {
    const attempt = ++starts;
    const [prefix, from] = [address.bytes("prefix"), address.number("from")];
    const id = `${from} ${toBase64(prefix)}`;
    if (id === watchedId) return void watch.connect();
    discard();
    const begin = (readable) => {
      if (attempt !== starts) return;
      if (readable) return amend({ prefix: readable }, { replace: true });
      watch = new Watch(prefix, from, cells, redraw);
      watchedId = id;
      watch.connect();
      redraw();
    };
    if (address.text("prefix") === null) readablePrefix().catch(() => "").then(begin);
    else begin("");
  }

  function discard() {
    watch?.disconnect();
    watch = watchedId = null;
  }

  function submit(fields) {
    discard();
    amend({ prefix: parseInput(fields.prefix.value), from: Number(fields.from.value.replaceAll(/\D/g, "").slice(0, 15)) || null });
  }

  function form(address) {
    const revision = cluster.localMember()?.revision;
    return toolbar(
      submit,
      field(formatInput(address.bytes("prefix")), { type: "search", name: "prefix", class: "prefix", placeholder: "Key prefix (empty for all keys)", "aria-label": "Prefix" }),
      field(String(address.number("from") || ""), { name: "from", inputmode: "numeric", class: "revision-input", placeholder: revision ? `rev ${count(revision)}` : "current", "aria-label": "Start revision", title: "Start revision (empty for the current revision)" }),
      h("button", { type: "submit", class: "primary" }, "Watch"),
      watch?.stopped === false && [button(watch.paused ? "Resume" : "Pause", "Pause or resume (p)", () => watch.togglePause()), button("Stop", null, () => watch.stop(), { class: "stop" })],
    );
  }

  function render(address) {
    const rows = watch?.events.map((event) => memo(event.id, [event], () => h("tr", {}, h("td", {}, h("time", {}, event.at)), event.summary)));
    return h(
      "div",
      {},
      heading("Watch", "Live events, starting at any revision that has not been compacted."),
      form(address),
      h("p", { class: `status ${watch?.connected && !watch.paused ? "live" : ""}`, role: "status" }, watch ? status(watch) : "Connecting."),
      watch?.failure && explain(watch.failure),
      table("feed", ["Received", "Revision", "Event", "Key", "Value"], rows),
    );
  }

  return {
    start,
    render,
    stop() {
      starts++;
      watch?.disconnect();
    },
    freshness: () => (watch?.stopped === false ? cluster.localFreshness(watch.connected ? Date.now() : watch.disconnectedAt) : { stale: false }),
    keys: { "/": editPrefix, p: () => watch?.stopped === false && watch.togglePause() },
  };
}
