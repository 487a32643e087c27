// The parts of the page around the view: the header, and the notices on the cluster and on old data.

import { describeFailure } from "./failures.js";
import { age, count, formatTime, hex } from "./format.js";
import { GRACE_MS } from "./poller.js";
import { clusterStatus, standbyStatus } from "./status.js";
import { h, show } from "./ui.js";

/**
 * @param {import("./cluster.js").Cluster} cluster
 * @param {boolean} loggingIn
 */
export function renderStatus(cluster, loggingIn) {
  const status = clusterStatus(cluster);
  const [level, headline, advice] = loggingIn && status[0] !== "bad" ? ["warn", "Not logged in"] : status;
  const leader = cluster.leader();
  const localMember = cluster.localMember();
  const reachable = `${cluster.members.filter((member) => member.reachable).length} of ${cluster.members.length} reachable`;
  const details = loggingIn || cluster.outline || cluster.memberPoller.stale ? [] : [reachable, leader ? `Leader ${leader.name}` : "No leader", `Revision ${count(localMember?.revision ?? 0)}`];
  show("summary", [h("i", { class: `dot ${level}` }), h("b", {}, headline), details.length > 0 && h("span", {}, details.join(" · "))]);
  show("identity", localMember && [h("b", {}, localMember.name), h("code", { title: "Cluster ID" }, cluster.id ? hex(cluster.id) : "")]);
  setNotice("advice", advice).className = level;
  const standby = loggingIn ? null : standbyStatus(cluster);
  setNotice("standby", standby && [standby.error && h("b", { class: "cause" }, `Error: ${standby.error}`), standby.text]).className = standby?.level ?? "";
}

/**
 * Says how old the view is, unless it is current or has just been opened.
 * @param {{updatedAt?: number, failure?: Error | null, stale: boolean}} freshness
 * @param {number} openedAt
 */
export function renderFreshness({ updatedAt, failure, stale }, openedAt) {
  const loading = !updatedAt && !failure && Date.now() - openedAt < GRACE_MS;
  const cause = failure ? `: ${describeFailure(failure)}` : "";
  const text = !stale || loading ? "" : updatedAt ? `This view is ${age(updatedAt)} old, from ${formatTime(new Date(updatedAt))}${cause}.` : `This view has no current data${cause}.`;
  setNotice("stale", text);
  document.getElementById("view").classList.toggle("stale", text !== "");
}

/**
 * @param {string} id
 * @param {import("./ui.js").Content} text
 */
function setNotice(id, text) {
  show(id, text);
  return Object.assign(document.getElementById(id), { hidden: !text });
}
