// The Alarms view: active alarms and each member's usage of the storage quota.

import { call } from "./api.js";
import { count, empty, h, heading, hex, show, size } from "./dom.js";
import { Poller } from "./poller.js";
import { ALARMS } from "./status.js";

const REFRESH_MS = 2000;

export function create({ cluster }) {
  const body = h("div", { class: "alarms" });
  const quotaCards = h("div", { class: "cards" });
  const element = h("div", {}, heading("Alarms", ""), body, h("h2", { class: "section-title" }, "Storage quota"), quotaCards);
  const poller = new Poller(REFRESH_MS, async (timeout) => draw(await call("/v3/maintenance/alarm", { action: "GET" }, timeout())));

  function draw({ alarms = [] }) {
    if (alarms.length === 0) show(body, empty("No alarms", "No member has an active alarm."));
    else {
      show(
        body,
        alarms.map(({ memberID = "0", alarm = "NONE" }) =>
          h("article", { class: "card alarm" }, h("header", {}, h("h2", {}, alarm), h("span", { class: "pill bad" }, cluster.name(memberID)), h("code", {}, hex(memberID))), h("p", {}, ALARMS[alarm] ?? "")),
        ),
      );
    }
    show(quotaCards, cluster.members.map(quotaCard));
  }

  return { element, start: () => poller.start(), stop: () => poller.stop(), freshness: () => (cluster.memberPoller.stale && !poller.stale ? cluster.memberPoller : poller) };
}

function quotaCard({ name, reachable, quota, bytes, bytesInUse, compacted, revision }) {
  const header = (text) => h("header", {}, h("h2", {}, name), h("span", { class: "muted" }, text));
  if (!reachable) return h("article", { class: "card unreachable", "data-member": name }, header("No response"));
  const ratio = quota > 0 ? Math.min(1, bytesInUse / quota) : 0;
  return h(
    "article",
    { class: "card", "data-member": name },
    header(quota > 0 ? `${size(bytesInUse)} of ${size(quota)}` : `${size(bytesInUse)}, no quota`),
    h("div", { class: `gauge ${ratio > 0.8 ? "high" : ""}` }, h("i", { style: { width: `${Math.max(0.5, ratio * 100)}%` } })),
    h("p", { class: "muted" }, `DB size ${size(bytes)}; retains revisions ${count(Math.max(1, compacted))} to ${count(revision)}`),
  );
}
