// The Changes view: what changed under a prefix in the last minutes, and who did it. A row opens its diff.

import { call, isAbort } from "./api.js";
import { fromBase64, parseInput, prefixEnd, renderBytes, toBase64, utf8 } from "./bytes.js";
import { loadDiff } from "./diff.js";
import { age, count, formatDateTime, h, heading, show } from "./dom.js";

const MAX_ROWS = 500;
const PERIODS = [[10, "Last 10 minutes"], [60, "Last hour"], [1440, "Last day"], [0, "All history"]];

export function create({ showError }) {
  const input = (name, placeholder) => h("input", { type: "search", class: "prefix", name, placeholder, "aria-label": placeholder, spellcheck: "false", autocomplete: "off" });
  const prefix = input("prefix", "Key prefix");
  const excluded = input("excluded", "Leave out prefixes, separated by spaces");
  const user = input("user", "User");
  const period = h("select", { "aria-label": "Period", onchange: load }, PERIODS.map(([minutes, label]) => h("option", { value: String(minutes) }, label)));
  const form = h("form", { class: "toolbar", onsubmit: load }, prefix, excluded, user, period, h("button", { type: "submit", class: "primary" }, "List"));
  const statusLine = h("p", { class: "status", role: "status" });
  const rows = h("tbody", {});
  const table = h("table", { class: "feed changes" }, h("thead", {}, h("tr", {}, ["Revision", "Time", "User", "Change", "Key"].map((name) => h("th", {}, name)))), rows);
  const element = h("div", {}, heading("Changes", "Who changed which key, newest first. Select a row to see its diff."), form, statusLine, table);

  let aborter;
  let listedAt = 0;
  let summary = "";

  async function request(signal) {
    const key = parseInput(prefix.value);
    const body = { key: key.length ? toBase64(key) : "AA==", range_end: toBase64(prefixEnd(key)), excluded_prefixes: excluded.value.split(" ").filter(Boolean).map((text) => toBase64(parseInput(text))) };
    if (user.value) body.user = user.value;
    // The times are those of the members' clocks, which may differ from the browser's.
    if (period.value !== "0") body.since_millis = String((await call("/console/api/revision-time", { revision: "1" }, signal)).now_millis - period.value * 60_000);
    return body;
  }

  async function load(event) {
    event?.preventDefault();
    aborter?.abort();
    const { signal } = (aborter = new AbortController());
    listedAt = 0;
    show(rows);
    statusLine.textContent = "Reading.";
    let newest = [];
    let total = 0;
    let compacted = "";
    try {
      const body = await request(signal);
      do {
        const page = await call("/console/api/changes", body, signal, { "grpc-metadata-tidemark-priority": "low" });
        if (page.compact_revision) compacted = ` Those before ${page.oldest_time_millis ? formatDateTime(Number(page.oldest_time_millis)) : `revision ${count(page.compact_revision)}`} have been compacted.`;
        total += page.changes?.length ?? 0;
        newest = newest.concat(page.changes ?? []).slice(-MAX_ROWS);
        statusLine.textContent = `Reading: ${count(total)} changes so far.`;
        body.cursor = page.cursor;
      } while (body.cursor);
    } catch (failure) {
      if (isAbort(failure)) return;
      statusLine.textContent = failure.message;
      showError(failure);
      return;
    }
    show(rows, newest.reverse().map(row));
    summary = `${total > MAX_ROWS ? `The newest ${MAX_ROWS} of ` : ""}${count(total)} ${total === 1 ? "change" : "changes"}.${compacted}`;
    listedAt = Date.now();
    update();
  }

  function row({ revision, time_millis: time, user: name, deleted, lease_expired: expired, kv }) {
    const kind = deleted ? "delete" : kv.version === "1" ? "create" : "update";
    const key = fromBase64(kv.key);
    const opener = h("button", { type: "button", "aria-expanded": "false" }, renderBytes(key, { maxBytes: 300 }));
    const line = h(
      "tr",
      { class: "change-row", onclick: toggle },
      h("td", { class: "number" }, count(BigInt(revision))),
      h("td", {}, h("time", {}, time ? formatDateTime(Number(time)) : "unknown")),
      h("td", {}, name ? renderBytes(utf8(name), { maxBytes: 100 }) : "–"),
      h("td", {}, h("span", { class: `pill ${kind}` }, expired ? "expire" : kind)),
      h("td", { class: "key" }, opener),
    );
    const cell = h("td", { colspan: "5" });
    const details = h("tr", { class: "details" }, cell);
    async function toggle() {
      const open = !details.isConnected;
      opener.setAttribute("aria-expanded", String(open));
      if (!open) return details.remove();
      line.after(details);
      try {
        const link = h("a", { href: `#/keys?key=${encodeURIComponent(kv.key)}&rev=${revision}` }, "Open the key at this revision");
        const diff = await loadDiff(key, revision);
        show(cell, diff, h("p", { class: "muted" }, link, ", or undo the revision with ", h("code", {}, `tidemarkctl revert --revision ${revision}`)));
      } catch (failure) {
        show(cell, h("p", { class: "error" }, failure.message));
      }
    }
    return line;
  }

  function update() {
    if (listedAt) statusLine.textContent = `${summary} Listed ${age(listedAt)} ago.`;
  }

  return {
    element,
    // A list that is complete stays, so that the user can return to it from a key.
    start: () => (listedAt ? update() : load()),
    stop: () => aborter?.abort(),
    freshness: () => ({ stale: false }),
    update,
    keys: { "/": () => prefix.select() },
  };
}
