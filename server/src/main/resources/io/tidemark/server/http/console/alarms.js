// The Alarms view: active alarms and each member's usage of the storage quota.

import { call, isFence } from "./api.js";
import { count, hex, size } from "./format.js";
import { Poller } from "./poller.js";
import { ALARMS } from "./status.js";
import { empty, h, heading } from "./ui.js";

const REFRESH_MS = 2000;

export function create({ cluster, redraw }) {
  let alarms = null;
  const poller = new Poller(REFRESH_MS, load, redraw);

  async function load(timeout) {
    alarms = (await call("/v3/maintenance/alarm", { action: "GET" }, timeout())).alarms ?? [];
  }

  function alarmCard({ memberID = "0", alarm = "NONE" }) {
    const [title, owner, text] = isFence(alarm, hex(memberID))
      ? ["Fence", "Raised by a standby", `Other tools list this fence as a CORRUPT alarm, but it is no sign of damage. ${ALARMS.FENCE}`]
      : [alarm, cluster.name(memberID), ALARMS[alarm] ?? ""];
    return h("article", { class: "card alarm" }, h("header", {}, h("h2", {}, title), h("span", { class: "pill bad" }, owner), h("code", {}, hex(memberID))), h("p", {}, text));
  }

  function render() {
    const list = alarms?.length === 0 ? empty("No alarms", "No member has an active alarm.") : alarms?.map(alarmCard);
    return h("div", {}, heading("Alarms"), h("div", { class: "alarms" }, list), h("h2", { class: "section-title" }, "Storage quota"), h("div", { class: "cards" }, cluster.members.map(quotaCard)));
  }

  return { render, start: () => poller.start(), stop: () => poller.stop(), freshness: () => (cluster.memberPoller.stale && !poller.stale ? cluster.memberPoller : poller) };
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
