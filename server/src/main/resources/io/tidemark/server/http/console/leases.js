// The Leases view: the remaining TTL and the attached keys of each lease.

import { call } from "./api.js";
import { fromBase64, renderBytes } from "./bytes.js";
import { button, count, empty, h, heading, hex, show } from "./dom.js";
import { Poller } from "./poller.js";

const PAGE_SIZE = 50;
const MAX_IN_FLIGHT = 4;
const REFRESH_MS = 3000;
const MAX_KEYS = 8;

export function create({ cluster }) {
  const body = h("div", {});
  const note = h("p", { class: "muted subtitle" });
  const element = h("div", {}, heading("Leases", "When a lease expires or is revoked, its attached keys are deleted."), note, body);
  note.textContent = "Loading…";
  let limit = PAGE_SIZE;
  const details = new Map();
  const poller = new Poller(REFRESH_MS, (timeout) => refresh(timeout).catch(explainDenial));

  function explainDenial(failure) {
    if (!failure.message.includes("permission denied")) throw failure;
    note.textContent = "";
    show(body, empty("No leases to show", "Listing leases requires permission to read every key that has one."));
  }

  async function refresh(timeout) {
    const { leases = [] } = await call("/v3/lease/leases", {}, timeout());
    const ids = leases.map(({ ID }) => ID);
    for (const id of details.keys()) if (!ids.includes(id)) details.delete(id);
    const visible = ids.slice(0, limit);
    draw(ids, visible);
    const queue = [...visible];
    await Promise.all(Array.from({ length: MAX_IN_FLIGHT }, () => worker(queue, timeout)));
    draw(ids, visible);
  }

  async function worker(queue, timeout) {
    for (let id = queue.shift(); id !== undefined; id = queue.shift()) {
      const response = await call("/v3/lease/timetolive", { ID: id, keys: true }, timeout());
      details.set(id, { remaining: Number(response.TTL ?? 0), granted: Number(response.grantedTTL ?? 0), keys: response.keys ?? [] });
    }
  }

  function draw(ids, visible) {
    if (ids.length === 0) {
      note.textContent = "";
      show(body, empty("No leases", "The cluster has no active leases."));
      return;
    }
    note.textContent = `${count(ids.length)} total${ids.length > visible.length ? `, ${count(visible.length)} shown` : ""}.`;
    const more = () => {
      limit += PAGE_SIZE;
      poller.start();
    };
    const names = ["Lease ID", "Remaining TTL", "", "Attached keys"];
    show(
      body,
      h("table", { class: "leases" }, h("thead", {}, h("tr", {}, names.map((name) => h("th", {}, name)))), h("tbody", {}, visible.map((id) => row(id, details.get(id))))),
      ids.length > visible.length ? button("More", "Show more leases", more, { class: "more" }) : null,
    );
  }

  function row(id, lease) {
    if (!lease) return h("tr", {}, h("td", {}, h("code", {}, hex(id))), h("td", { class: "muted" }, "…"), h("td", {}), h("td", {}));
    if (lease.remaining < 0) return null;
    const ratio = lease.granted ? Math.max(0, Math.min(1, lease.remaining / lease.granted)) : 0;
    const hiddenKeys = lease.keys.length - MAX_KEYS;
    return h(
      "tr",
      {},
      h("td", {}, h("code", { title: `Decimal: ${id}` }, hex(id))),
      h("td", { class: "number" }, `${count(lease.remaining)} s`, h("span", { class: "muted" }, ` of ${count(lease.granted)}`)),
      h("td", {}, h("div", { class: `gauge ${ratio < 0.2 ? "low" : ""}` }, h("i", { style: { width: `${ratio * 100}%` } }))),
      h(
        "td",
        { class: "key" },
        lease.keys.length === 0 ? h("em", {}, "none") : null,
        lease.keys.slice(0, MAX_KEYS).map((key) => h("a", { class: "chip", href: `#/keys?key=${encodeURIComponent(key)}` }, renderBytes(fromBase64(key), { maxBytes: 120 }))),
        hiddenKeys > 0 ? h("span", { class: "muted" }, ` and ${count(hiddenKeys)} more`) : null,
      ),
    );
  }

  return { element, start: () => poller.start(), stop: () => poller.stop(), freshness: () => (poller.stale ? poller : cluster.localFreshness(Date.now(), null)) };
}
