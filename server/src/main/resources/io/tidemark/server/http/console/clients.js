// The Clients view: the most active clients of all members, and the policies.

import { call, isAbort } from "./api.js";
import { fromBase64, renderBytes } from "./bytes.js";
import { count, empty, h, heading, short, show, size } from "./dom.js";

const REFRESH_MS = 2000;
const PERMISSION_DENIED = 7;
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

function table(kind, names, rows) {
  return h("table", { class: kind }, h("thead", {}, h("tr", {}, names.map((name) => h("th", {}, name)))), h("tbody", {}, rows));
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

function policyRow(policy) {
  const kind = ["user", "certificate", "prefix"].find((name) => name in policy);
  return h(
    "tr",
    {},
    h("td", {}, kind),
    nameCell(kind === "prefix" ? fromBase64(policy.prefix) : UTF8.encode(policy[kind])),
    h("td", {}, policy.priority),
  );
}

export function create({ cluster }) {
  const clients = h("div", {});
  const policies = h("div", {});
  const element = h("div", {}, heading("Clients", "The 20 most active users or connections of each member."), clients, h("h2", { class: "section-title" }, "Policies"), policies);
  let timer;
  let aborter = new AbortController();

  function update() {
    const rows = cluster.members
      .flatMap((member) => (member.clients ?? []).map((client) => ({ member, client })))
      .sort((a, b) => (b.client.activity ?? 0) - (a.client.activity ?? 0));
    if (rows.length) show(clients, table("clients", ["Client", "Member", ...CLIENT_COLUMNS.map(([name]) => name)], rows.map(clientRow)));
    else show(clients, empty("No clients to show", "With authentication enabled, this list requires the root role."));
  }

  async function refreshPolicies() {
    clearTimeout(timer);
    aborter.abort();
    aborter = new AbortController();
    const { signal } = aborter;
    try {
      const response = await call("/tidemark/policy/list", {}, signal);
      if (response.policies) show(policies, table("policies", ["Kind", "Subject", "Priority"], response.policies.map(policyRow)));
      else show(policies, empty("No policies", "Create one with: tidemarkctl policy set."));
    } catch (failure) {
      if (isAbort(failure)) return;
      show(policies, empty("Policies are not available", failure.message));
      if (failure.code === PERMISSION_DENIED) return;
    }
    if (!signal.aborted) timer = setTimeout(refreshPolicies, REFRESH_MS);
  }

  return {
    element,
    start() {
      update();
      return refreshPolicies();
    },
    stop() {
      clearTimeout(timer);
      aborter.abort();
    },
    update,
  };
}
