// The Watchers view: each member's watchers by state, and who watches a key.

import { amend } from "./address.js";
import { call, PERMISSION_DENIED } from "./api.js";
import { bytesEqual, formatInput, fromBase64, parseInput, prefixEnd, renderName, toBase64, utf8 } from "./bytes.js";
import { parseMembers } from "./cluster.js";
import { count, short, size } from "./format.js";
import { Poller } from "./poller.js";
import { editPrefix, empty, field, h, heading, table, toolbar } from "./ui.js";

const POLL_MS = 1000;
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
  if (end.length === 0) return renderName(key, 200);
  const open = end.length === 1 && end[0] === 0;
  if (open && (key.length === 0 || (key.length === 1 && key[0] === 0))) return h("em", {}, "all keys");
  if (!open && bytesEqual(end, prefixEnd(key))) return [renderName(key, 200), h("span", { class: "esc" }, "*")];
  return [renderName(key, 100), " … ", open ? "" : renderName(end, 100)];
}

function row({ member, watcher }, leaderRevision) {
  const next = Number(watcher.next_revision);
  return h(
    "tr",
    {},
    h("td", {}, member.name),
    h("td", { title: `Watch ID ${watcher.watch_id ?? 0}` }, watcher.client || h("em", {}, "internal")),
    h("td", {}, watcher.user ? renderName(utf8(watcher.user), 100) : "-"),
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
  return [
    h("p", { class: "status" }, `Showing ${count(rows.length)} of ${count(total)} watchers on ${known.length} of ${members.length} members, slowest first.`),
    table("watchers", COLUMNS, [unknown.map(unknownRow), rows.map((entry) => row(entry, leaderRevision))]),
  ];
}

function queryOf(address) {
  const key = address.bytes("key");
  return { key: toBase64(key), range_end: address.text("match") === "prefix" || !key.length ? toBase64(prefixEnd(key)) : "" };
}

function form(address) {
  const submit = (fields) => {
    const key = parseInput(fields.key.value);
    amend({ key: key.length ? key : null, match: fields.prefix.checked ? "prefix" : null });
  };
  return toolbar(
    submit,
    field(formatInput(address.bytes("key")), { name: "key", class: "prefix", placeholder: "Key (empty for all keys)", "aria-label": "Key" }),
    h("label", {}, h("input", { type: "checkbox", name: "prefix", checked: address.text("match") === "prefix", onchange: (event) => event.target.form.requestSubmit() }), "Prefix"),
    h("button", { type: "submit" }, "Find"),
  );
}

export function create({ redraw }) {
  // This view polls by itself, so that members list their watchers only while it is open.
  const poller = new Poller(POLL_MS, load, redraw);

  // Undefined once the user turns out not to be root.
  let watchers;

  // The last response, with the query that it answers.
  let answer = null;

  async function load(timeout) {
    const query = watchers;
    try {
      const response = await call("/console/api/members", { watchers: query }, timeout());
      answer = { query, members: parseMembers(response), leaderRevision: Number(response.leader_revision ?? 0) };
    } catch (failure) {
      if (!query || failure.code !== PERMISSION_DENIED) throw failure;
      watchers = undefined;
      await load(timeout);
    }
  }

  function results(address) {
    if (!answer.query) return empty("Listing watchers requires the root role", "The list reveals keys and users.");
    return JSON.stringify(answer.query) === JSON.stringify(queryOf(address)) && listing(answer.members, answer.leaderRevision);
  }

  function render(address) {
    return h(
      "div",
      {},
      heading("Watchers", "Each watcher is served by the member that its client is connected to."),
      h("div", { class: "cards" }, answer?.members.map(card)),
      h("h2", { class: "section-title" }, "Who watches a key"),
      form(address),
      h("div", {}, answer && results(address)),
    );
  }

  function start(address) {
    watchers = queryOf(address);
    poller.start();
  }

  return { start, render, stop: () => poller.stop(), freshness: () => poller, keys: { "/": editPrefix } };
}
