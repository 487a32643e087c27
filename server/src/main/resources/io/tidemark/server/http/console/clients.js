// The Clients view: the most active clients of all members.

import { renderBytes } from "./bytes.js";
import { count, empty, h, heading, short, show, size } from "./dom.js";

const UTF8 = new TextEncoder();

const CLIENT_COLUMNS = [
  ["Requests/s", "requests_per_second", short],
  ["Received/s", "received_bytes_per_second", (bytes) => size(Math.round(bytes))],
  ["Sent/s", "sent_bytes_per_second", (bytes) => size(Math.round(bytes))],
  ["Queue time", "queue_millis", (millis) => `${millis.toFixed(1)} ms`],
  ["Rejected/s", "rejections_per_second", short],
  ["Synced", "synced", count],
  ["Unsynced", "unsynced", count],
  ["Victims", "victims", count],
];

function table(names, rows) {
  return h("table", { class: "clients" }, h("thead", {}, h("tr", {}, names.map((name) => h("th", {}, name)))), h("tbody", {}, rows));
}

function nameCell(bytes) {
  return h("td", { class: "key" }, renderBytes(bytes, { maxBytes: 200 }));
}

function clientRow({ member, client }) {
  return h(
    "tr",
    {},
    nameCell(UTF8.encode(client.name)),
    h("td", {}, member.name),
    CLIENT_COLUMNS.map(([, field, format]) => h("td", { class: "number" }, format(Number(client[field] ?? 0)))),
  );
}

export function create({ cluster }) {
  const clients = h("div", {});
  const note = h("p", { class: "error subtitle" });
  const element = h("div", {}, heading("Clients", "The 20 most active users or connections of each member."), note, clients);

  function update() {
    const missing = cluster.members.filter((member) => !member.reachable).map((member) => member.name);
    note.hidden = missing.length === 0;
    note.textContent = `This list is incomplete: no response from ${missing.join(", ")}.`;
    const rows = cluster.members
      .flatMap((member) => (member.clients ?? []).map((client) => ({ member, client })))
      .sort((a, b) => (b.client.activity ?? 0) - (a.client.activity ?? 0));
    if (rows.length) show(clients, table(["Client", "Member", ...CLIENT_COLUMNS.map(([name]) => name)], rows.map(clientRow)));
    else show(clients, empty("No clients to show", "With authentication enabled, this list requires the root role."));
  }

  return { element, start: update, update, freshness: () => cluster.memberPoller };
}
