// The Watchers view: each member's watchers by state, and who watches a key.

import { call } from "./api.js";
import { fromBase64, bytesEqual, parseInput, prefixEnd, renderBytes, toBase64, utf8 } from "./bytes.js";
import { parseMembers } from "./cluster.js";
import { count, empty, h, heading, short, show, size } from "./dom.js";
import { Poller } from "./poller.js";

const POLL_MS = 1000;
const PERMISSION_DENIED = 7;
const COLUMNS = ["Member", "Client", "User", "Key range", "State", "Pending events", "Next revision", "Lag behind leader"];
const PILLS = { synced: "good", unsynced: "warn", victim: "bad" };
const STATES = [
  ["synced", "Up to date with the current revision"],
  ["unsynced", "Catching up on earlier revisions"],
  ["victims", "Blocked: the client reads too slowly"],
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
  if (!watchers) {
    const header = h("header", {}, h("h2", {}, member.name), h("span", { class: "pill bad" }, "unknown"));
    return h("article", { class: "card unreachable", "data-member": member.name }, header, h("p", { class: "muted" }, "No response. Its watchers may be receiving nothing."));
  }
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

function range(watcher) {
  const key = fromBase64(watcher.key);
  const end = fromBase64(watcher.range_end);
  if (end.length === 0) return renderBytes(key, { maxBytes: 200 });
  const open = end.length === 1 && end[0] === 0;
  if (open && (key.length === 0 || (key.length === 1 && key[0] === 0))) return h("em", {}, "all keys");
  if (!open && bytesEqual(end, prefixEnd(key))) return [renderBytes(key, { maxBytes: 200 }), h("span", { class: "esc" }, "*")];
  return [renderBytes(key, { maxBytes: 100 }), " … ", open ? "" : renderBytes(end, { maxBytes: 100 })];
}

function row({ member, watcher }, leaderRevision) {
  const next = Number(watcher.next_revision);
  return h(
    "tr",
    {},
    h("td", {}, member.name),
    h("td", { title: `Watch ID ${watcher.watch_id ?? 0}` }, watcher.client || h("em", {}, "internal")),
    h("td", {}, watcher.user ? renderBytes(utf8(watcher.user), { maxBytes: 100 }) : "-"),
    h("td", { class: "key" }, range(watcher), watcher.range_truncated ? h("em", {}, " (truncated)") : null),
    h("td", {}, h("span", { class: `pill ${PILLS[watcher.state]}` }, watcher.state)),
    h("td", { class: "number" }, count(watcher.pending_events ?? 0)),
    h("td", { class: "number" }, count(next)),
    h("td", { class: "number" }, h("b", {}, leaderRevision ? count(Math.max(0, leaderRevision + 1 - next)) : "unknown")),
  );
}

function unknownRow(member) {
  const cause = member.reachable ? "Too busy" : "No response";
  const state = h("span", { class: "pill bad" }, "unknown");
  return h("tr", { class: "unknown" }, h("td", {}, member.name), h("td", { colspan: 3, class: "muted" }, cause), h("td", { colspan: 4 }, state));
}

function listing(members, leaderRevision) {
  const known = members.filter((member) => member.watchers?.list);
  const unknown = members.filter((member) => !known.includes(member));
  const total = known.reduce((sum, { watchers }) => sum + (watchers.list.count ?? 0), 0);
  if (!total && !unknown.length) return empty("No watchers", "No member has a watcher of these keys.");
  const rows = known.flatMap((member) => (member.watchers.list.slowest ?? []).map((watcher) => ({ member, watcher })));
  rows.sort((a, b) => a.watcher.next_revision - b.watcher.next_revision);
  const head = h("thead", {}, h("tr", {}, COLUMNS.map((name) => h("th", {}, name))));
  return [
    h("p", { class: "status" }, `Showing ${count(rows.length)} of ${count(total)} watchers on ${known.length} of ${members.length} members, slowest first.`),
    h("table", { class: "watchers" }, head, h("tbody", {}, unknown.map(unknownRow), rows.map((entry) => row(entry, leaderRevision)))),
  ];
}

export function create() {
  const cards = h("div", { class: "cards" });
  const results = h("div", {});
  const key = h("input", { type: "text", class: "prefix", placeholder: "Key (empty for all keys)", "aria-label": "Key", spellcheck: "false", autocomplete: "off" });
  const prefix = h("input", { type: "checkbox", onchange: submit });
  const form = h("form", { class: "toolbar", onsubmit: submit }, key, h("label", {}, prefix, "Prefix"), h("button", { type: "submit" }, "Find"));
  const element = h("div", {}, heading("Watchers", "Each watcher is served by the member that its client is connected to."), cards, h("h2", { class: "section-title" }, "Who watches a key"), form, results);
  // This view polls by itself, so that members list their watchers only while it is open.
  const poller = new Poller(POLL_MS, load);
  let watchers;

  function submit(event) {
    event?.preventDefault();
    const bytes = parseInput(key.value);
    watchers = { key: toBase64(bytes), range_end: prefix.checked || !bytes.length ? toBase64(prefixEnd(bytes)) : "" };
    show(results);
    return poller.start();
  }

  async function load(timeout) {
    try {
      const response = await call("/console/api/members", { watchers }, timeout());
      const members = parseMembers(response);
      show(cards, members.map(card));
      show(results, watchers ? listing(members, Number(response.leader_revision ?? 0)) : empty("Listing watchers requires the root role", "The list reveals keys and users."));
    } catch (failure) {
      if (!watchers || failure.code !== PERMISSION_DENIED) throw failure;
      watchers = undefined;
      await load(timeout);
    }
  }

  return { element, start: () => submit(), stop: () => poller.stop(), freshness: () => poller, keys: { "/": () => key.select() } };
}
