// The Leases view: the remaining TTL and the attached keys of each lease.

import { amend, keyLink } from "./address.js";
import { call, PERMISSION_DENIED } from "./api.js";
import { fromBase64, renderName } from "./bytes.js";
import { failureNotice } from "./failures.js";
import { count, hex } from "./format.js";
import { Poller } from "./poller.js";
import { button, empty, h, heading, table } from "./ui.js";

const PAGE_SIZE = 50;
const MAX_IN_FLIGHT = 4;
const REFRESH_MS = 3000;
const MAX_KEYS = 8;
const NOTE = "When a lease expires or is revoked, its attached keys are deleted.";
const STANDBY_NOTE = "A standby's leases do not count down. They are renewed and expire at the source.";

const limitOf = (address) => address.number("limit") || PAGE_SIZE;

export function create({ cluster, redraw }) {
  let limit;
  let ids = null;
  let denied = false;
  const details = new Map();
  const poller = new Poller(REFRESH_MS, (timeout) => refresh(timeout).catch(noteDenial), redraw);

  function noteDenial(failure) {
    if (failure.code !== PERMISSION_DENIED) throw failure;
    denied = true;
  }

  async function refresh(timeout) {
    const { leases = [] } = await call("/v3/lease/leases", {}, timeout());
    ids = leases.map(({ ID }) => ID);
    const queue = ids.slice(0, limit);
    for (const id of details.keys()) if (!queue.includes(id)) details.delete(id);
    redraw();
    await Promise.all(Array.from({ length: MAX_IN_FLIGHT }, () => worker(queue, timeout)));
    denied = false;
  }

  async function worker(queue, timeout) {
    for (let id = queue.shift(); id !== undefined; id = queue.shift()) {
      const response = await call("/v3/lease/timetolive", { ID: id, keys: true }, timeout());
      details.set(id, { remaining: Number(response.TTL ?? 0), granted: Number(response.grantedTTL ?? 0), keys: response.keys ?? [] });
    }
  }

  function listing(wanted) {
    if (denied) return empty("No leases to show", "Listing leases requires permission to read every key that has one.");
    if (!ids && poller.failure) return failureNotice(poller.failure, "the leases");
    if (!ids) return h("p", { class: "muted subtitle" }, "Loading…");
    if (ids.length === 0) return empty("No leases", "The cluster has no active leases.");
    const more = ids.length > wanted;
    return [
      h("p", { class: "muted subtitle" }, `${count(ids.length)} total${more ? `, ${count(wanted)} shown` : ""}.`),
      table("leases", ["Lease ID", "Remaining TTL", "", "Attached keys"], ids.slice(0, wanted).map((id) => row(id, details.get(id)))),
      more && button("More", "Show more leases", () => amend({ limit: wanted + PAGE_SIZE }, { replace: true }), { class: "more" }),
    ];
  }

  function row(id, lease) {
    if (!lease) return h("tr", { key: id }, h("td", {}, h("code", {}, hex(id))), h("td", { class: "muted" }, "…"), h("td", {}), h("td", {}));
    if (lease.remaining < 0) return null;
    const ratio = lease.granted ? Math.max(0, Math.min(1, lease.remaining / lease.granted)) : 0;
    const hiddenKeys = lease.keys.length - MAX_KEYS;
    return h(
      "tr",
      { key: id },
      h("td", {}, h("code", { title: `Decimal: ${id}` }, hex(id))),
      h("td", { class: "number" }, `${count(lease.remaining)} s`, h("span", { class: "muted" }, ` of ${count(lease.granted)}`)),
      h("td", {}, h("div", { class: `gauge ${ratio < 0.2 ? "low" : ""}` }, h("i", { style: { width: `${ratio * 100}%` } }))),
      h(
        "td",
        { class: "key" },
        lease.keys.length === 0 ? h("em", {}, "none") : null,
        lease.keys.slice(0, MAX_KEYS).map((key) => h("a", { class: "chip", href: keyLink(fromBase64(key)) }, renderName(fromBase64(key), 120))),
        hiddenKeys > 0 ? h("span", { class: "muted" }, ` and ${count(hiddenKeys)} more`) : null,
      ),
    );
  }

  return {
    start(address) {
      limit = limitOf(address);
      poller.start();
    },
    render: (address) => h("div", {}, heading("Leases", cluster.isStandby ? STANDBY_NOTE : NOTE), listing(limitOf(address))),
    stop: () => poller.stop(),
    freshness: () => (poller.stale ? poller : cluster.localFreshness(Date.now(), null)),
  };
}
