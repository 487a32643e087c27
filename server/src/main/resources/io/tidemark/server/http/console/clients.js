// The Clients view: the most active clients of all members.

import { renderName, utf8 } from "./bytes.js";
import { count, short, size } from "./format.js";
import { empty, h, heading, table } from "./ui.js";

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

function clientRow({ member, client }) {
  return h(
    "tr",
    { key: `${member.id} ${client.name}` },
    h("td", { class: "key" }, renderName(utf8(client.name), 200)),
    h("td", {}, member.name),
    CLIENT_COLUMNS.map(([, field, format]) => h("td", { class: "number" }, format(Number(client[field] ?? 0)))),
  );
}

export function create({ cluster }) {
  function render() {
    const missing = cluster.members.filter((member) => !member.reachable).map((member) => member.name);
    const rows = cluster.members
      .flatMap((member) => (member.clients ?? []).map((client) => ({ member, client })))
      .sort((a, b) => (b.client.activity ?? 0) - (a.client.activity ?? 0));
    return h(
      "div",
      {},
      heading("Clients", "The 20 most active users or connections of each member."),
      missing.length > 0 && h("p", { class: "error subtitle" }, `This list is incomplete: no response from ${missing.join(", ")}.`),
      rows.length ? table("clients", ["Client", "Member", ...CLIENT_COLUMNS.map(([name]) => name)], rows.map(clientRow)) : empty("No clients to show", "With authentication enabled, this list requires the root role."),
    );
  }

  return { render, freshness: () => cluster.memberPoller };
}
