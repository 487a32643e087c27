// The Alarms view: active alarms and each member's usage of the storage quota.

import { call, isAbort } from "./api.js";
import { count, empty, h, heading, hex, show, size } from "./dom.js";

const REFRESH_MS = 2000;

const DESCRIPTIONS = {
  NOSPACE: "The database has reached its storage quota. Puts, lease grants and write transactions are rejected. Delete keys and compact, or raise the quota. The leader then disarms an alarm that the quota has raised; for any other, run: etcdctl alarm disarm.",
  CORRUPT: "Data inconsistency detected between members. Writes to keys are rejected. See the disaster recovery documentation.",
};

export function create({ cluster, showError }) {
  const body = h("div", { class: "alarms" });
  const quotaCards = h("div", { class: "cards" });
  const element = h("div", {}, heading("Alarms", ""), body, h("h2", { class: "section-title" }, "Storage quota"), quotaCards);
  let timer;
  let aborter = new AbortController();

  async function refresh() {
    clearTimeout(timer);
    aborter.abort();
    aborter = new AbortController();
    const { signal } = aborter;
    try {
      const [alarms, status] = await Promise.all([call("/v3/maintenance/alarm", { action: "GET" }, signal), call("/v3/maintenance/status", {}, signal)]);
      draw(alarms.alarms ?? [], Number(status.dbSizeQuota ?? 0));
    } catch (failure) {
      if (isAbort(failure)) return;
      showError(failure);
    }
    if (!signal.aborted) timer = setTimeout(refresh, REFRESH_MS);
  }

  function draw(alarms, quota) {
    if (alarms.length === 0) show(body, empty("No alarms", "No member has an active alarm."));
    else {
      show(
        body,
        alarms.map(({ memberID = "0", alarm = "NONE" }) =>
          h("article", { class: "card alarm" }, h("header", {}, h("h2", {}, alarm), h("span", { class: "pill bad" }, cluster.name(memberID)), h("code", {}, hex(memberID))), h("p", {}, DESCRIPTIONS[alarm] ?? "")),
        ),
      );
    }
    show(
      quotaCards,
      cluster.members
        .filter((member) => member.reachable)
        .map((member) => {
          const ratio = quota ? Math.min(1, member.bytes / quota) : 0;
          return h(
            "article",
            { class: "card", "data-member": member.name },
            h("header", {}, h("h2", {}, member.name), h("span", { class: "muted" }, `${size(member.bytes)} of ${size(quota)}`)),
            h("div", { class: `gauge ${ratio > 0.8 ? "high" : ""}` }, h("i", { style: { width: `${Math.max(0.5, ratio * 100)}%` } })),
            h("p", { class: "muted" }, `${size(member.bytesInUse)} in use; retains revisions ${count(Math.max(1, member.compacted))} to ${count(member.revision)}`),
          );
        }),
    );
  }

  return {
    element,
    start: refresh,
    stop() {
      clearTimeout(timer);
      aborter.abort();
    },
    update() {},
  };
}
