// The Watchers view: each member's watchers by state, and the slowest watchers.

import { fromBase64, bytesEqual, prefixEnd, renderBytes } from "./bytes.js";
import { count, empty, h, heading, short, show, size } from "./dom.js";

const STATES = [
  ["synced", "Up to date with the current revision"],
  ["unsynced", "Catching up on earlier revisions"],
  ["victims", "Blocked: the send queue is full because the client reads too slowly"],
];

function bar(watchers) {
  const all = watchers.synced + watchers.unsynced + watchers.victims;
  return h(
    "div",
    { class: "stacked-bar", role: "img", "aria-label": STATES.map(([state]) => `${watchers[state]} ${state}`).join(", ") },
    STATES.map(([state]) => (all && watchers[state] ? h("i", { class: state, style: { flexGrow: String(watchers[state]) } }) : null)),
  );
}

function card(member) {
  const { watchers } = member;
  const stat = (name, text) => h("div", {}, h("dt", {}, name), h("dd", {}, text));
  return h(
    "article",
    { class: "card", "data-member": member.name },
    h("header", {}, h("h2", {}, member.name), h("span", { class: "muted" }, `${count(watchers.streams)} ${watchers.streams === 1 ? "stream" : "streams"}`)),
    bar(watchers),
    h("ul", { class: "states" }, STATES.map(([state, description]) => h("li", { title: description }, h("i", { class: state }), `${state} `, h("b", { "data-state": state }, count(watchers[state]))))),
    h("dl", { class: "stats" }, stat("Events sent", short(watchers.events)), stat("Pending events", count(watchers.pending)), stat("Queued bytes", size(watchers.queued))),
  );
}

function range(slow) {
  const key = fromBase64(slow.key);
  const end = fromBase64(slow.range_end);
  if (end.length === 0) return renderBytes(key, { maxBytes: 200 });
  const open = end.length === 1 && end[0] === 0;
  if (open && (key.length === 0 || (key.length === 1 && key[0] === 0))) return h("em", {}, "all keys");
  if (!open && bytesEqual(end, prefixEnd(key))) return [renderBytes(key, { maxBytes: 200 }), h("span", { class: "esc" }, "*")];
  return [renderBytes(key, { maxBytes: 100 }), " … ", open ? "" : renderBytes(end, { maxBytes: 100 })];
}

function row({ member, slow, lag }) {
  return h(
    "tr",
    {},
    h("td", { class: "number" }, h("b", {}, count(lag))),
    h("td", {}, h("span", { class: `pill ${slow.victim ? "bad" : "warn"}` }, slow.victim ? "victim" : "unsynced")),
    h("td", { class: "key" }, range(slow)),
    h("td", {}, slow.owner || h("em", {}, "internal")),
    h("td", { class: "number" }, slow.watch_id ?? "0"),
    h("td", { class: "number" }, count(Number(slow.next_revision))),
    h("td", {}, member.name),
  );
}

export function create({ cluster }) {
  const cards = h("div", { class: "cards" });
  const slowest = h("div", {});
  const element = h("div", {}, heading("Watchers", "Each watcher is served by the member that its client is connected to."), cards, h("h2", { class: "section-title" }, "Slow watchers"), slowest);
  function update() {
    const reachableMembers = cluster.members.filter((member) => member.reachable);
    show(cards, reachableMembers.map(card));
    const slow = reachableMembers
      .flatMap((member) => member.watchers.slowest.map((watcher) => ({ member, slow: watcher, lag: Math.max(0, member.revision - Number(watcher.next_revision ?? 0) + 1) })))
      .sort((a, b) => b.lag - a.lag)
      .slice(0, 30);
    const lagging = reachableMembers.reduce((all, { watchers }) => all + watchers.unsynced + watchers.victims, 0);
    if (slow.length) {
      const names = ["Lag (revisions)", "State", "Key range", "Client", "Watch ID", "Next revision", "Member"];
      show(slowest, h("table", { class: "slowest" }, h("thead", {}, h("tr", {}, names.map((name) => h("th", {}, name)))), h("tbody", {}, slow.map(row))));
    } else if (lagging) show(slowest, empty("Watcher details require the root role", `${count(lagging)} watchers are behind.`));
    else show(slowest, empty("No slow watchers", "All watchers are synced."));
  }
  return { element, start: update, stop() {}, update };
}
