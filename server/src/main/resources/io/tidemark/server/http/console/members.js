// The Members view: the role, Raft indexes and lag of each member.

import { count, hex, size } from "./format.js";
import { sparkline } from "./plot.js";
import { describeLag, describePromotion, standbyStatus } from "./status.js";
import { h, heading } from "./ui.js";

function role(member) {
  if (!member.reachable) return ["Unreachable", "bad"];
  if (member.leader === member.id) return ["Leader", "leader"];
  if (member.leader === "0") return ["No leader", "bad"];
  if (member.readReplica) return ["Read replica", ""];
  return [member.learner ? "Learner" : "Follower", ""];
}

function stat(name, text, title = "") {
  return h("div", { title }, h("dt", {}, name), h("dd", {}, text));
}

function link(url) {
  const safe = /^https?:\/\//.test(url);
  return safe ? h("a", { href: `${url.replace(/\/$/, "")}/console/`, rel: "noreferrer", title: "Open this member's console" }, url) : url;
}

// The leader reports how far the continuous backup has got.
function backup(member, cluster) {
  if (!member.backup) {
    const expected = !member.learner && cluster.members.some((other) => other.backup);
    return expected ? h("div", { class: "lag bad", "data-backup": "" }, h("span", {}, "Backup: ", h("b", {}, "off while this member is the leader"), "; it has no --backup-url")) : null;
  }
  if (member.leader !== member.id) return null;
  const { revision, age } = member.backup;
  const text = revision > 0 ? ["revision ", h("b", {}, count(revision)), `, ${count(Math.round(age / 1000))} s old`] : [`none from this leader after ${count(Math.round(age / 1000))} s`];
  return h("div", { class: `lag ${age > 60_000 ? "bad" : ""}`, "data-backup": "" }, h("span", {}, "Newest restorable point: ", text));
}

// Each member measures its own lag behind the source. The error keeps the details that the notice above leaves out.
function standby(member) {
  if (!member.standby || member.standby.state === "promoted") return null;
  const { state, age, error } = member.standby;
  const text = ["Standby: ", h("b", {}, state), `, ${describeLag(member.standby)}`, error && h("small", { class: "muted" }, error)];
  return h("div", { class: `lag ${error || age > 60_000 ? "bad" : ""}`, "data-standby": "" }, h("span", {}, text));
}

// Once the notice about a promotion has gone, this is its only trace.
function origin(cluster) {
  const status = cluster.standby();
  return status?.state === "promoted" && !standbyStatus(cluster) && h("p", { class: "muted subtitle", "data-promotion": "" }, describePromotion(status));
}

function card(member, cluster) {
  const [text, kind] = role(member);
  const lags = cluster.lags.get(member.id) ?? [];
  const header = h("header", {}, h("h2", {}, member.name), h("code", { title: "Member ID" }, hex(member.id)), h("span", { class: `pill ${kind}` }, text));
  const urls = h("p", { class: "urls" }, member.urls.map((url) => [link(url), " "]), member.id === cluster.self ? h("em", {}, "(connected)") : null);
  if (!member.reachable) return h("article", { class: "card unreachable", "data-member": member.name }, header, h("p", { class: "muted" }, "Not reachable from the member that serves this console."), urls);
  if (cluster.outline) return h("article", { class: `card ${kind}`, "data-member": member.name }, header, h("p", { class: "muted" }, "Running. The rest of its state is shown once a majority of the members runs."), urls);
  return h(
    "article",
    { class: `card ${kind}`, "data-member": member.name },
    header,
    h(
      "dl",
      { class: "stats" },
      stat("Term", count(member.term)),
      stat("Commit index", count(member.commit), "Highest Raft log index that this member has marked as committed"),
      stat("Applied index", count(member.applied), "Highest Raft log index applied to this member's store"),
      stat("Revision", count(member.revision), "Current revision of this member's key-value store"),
      stat("DB size in use", size(member.bytesInUse), `DB size: ${count(member.bytes)} bytes`),
      stat("Version", member.version, "Tidemark version of this member"),
      stat("Feature level", count(member.featureLevel), `This member supports levels up to ${member.maxFeatureLevel}`),
      stat("Round-trip time", member.id === cluster.self ? "–" : `${member.roundTrip.toFixed(1)} ms`, "Measured over the peer port from the member that serves this console"),
    ),
    standby(member),
    backup(member, cluster),
    h(
      "div",
      { class: `lag ${member.lag > 1000 ? "bad" : ""}` },
      h("span", {}, "Lag ", h("b", {}, count(member.lag)), member.lag === 1 ? " entry" : " entries"),
      sparkline(lags),
      h("span", { class: "muted", title: "Time since this member last received the leader's commit index" }, member.leader === member.id ? "Leader" : `Last contact ${count(member.age)} ms`),
    ),
    urls,
  );
}

export function create({ cluster }) {
  const render = () =>
    h(
      "div",
      {},
      heading("Members", "Lag is the number of committed entries that a member has not yet applied."),
      origin(cluster),
      h("div", { class: "cards" }, cluster.members.map((member) => card(member, cluster))),
      h("h2", { class: "section-title" }, "Events since this page was opened"),
      h("ol", { class: "events" }, cluster.events.map((event) => h("li", { key: event, class: event.kind }, h("time", {}, event.at), event.text))),
    );
  return { render, freshness: () => cluster.memberPoller };
}
