// Shows the change that one version of a key made, as the member has computed it. Within a changed
// line, the part between the common prefix and suffix is highlighted.

import { call } from "./api.js";
import { renderBytes, toBase64, utf8 } from "./bytes.js";
import { failureNotice } from "./failures.js";
import { secretNotice } from "./secrets.js";
import { h, memo } from "./ui.js";

const KINDS = { "-": "removed", "+": "added", "#": "gap" };

// Renders a line as its common prefix, the highlighted difference and its common suffix.
function highlightChange(line, other) {
  let head = 0;
  while (head < line.length && head < other.length && line[head] === other[head]) head++;
  let tail = 0;
  while (tail < line.length - head && tail < other.length - head && line[line.length - 1 - tail] === other[other.length - 1 - tail]) tail++;
  const text = (from, to) => renderBytes(utf8(line.slice(from, to).join("")));
  return [text(0, head), h("mark", {}, text(head, line.length - tail)), text(line.length - tail, line.length)];
}

/** Renders the diff of the version that a revision created. A version never changes, so it is loaded once. */
export function renderDiff(queries, key, revision, disclosure) {
  const request = { key: toBase64(key), revision: String(revision), diff: true, show_secrets: disclosure.shown };
  // The constant edition has the request repeated after a fault.
  const { data, failure } = queries.ask(`diff ${JSON.stringify(request)}`, null, (signal) => call("/console/api/format", request, signal), { edition: 0 });
  if (!data) return failure ? failureNotice(failure, "this change") : h("p", { class: "muted" }, "Loading…");
  return [data.secret && secretNotice(disclosure), memo("diff", [data], () => renderLines(data.lines ?? []))];
}

function renderLines(lines) {
  // If exactly one line was replaced by one line, highlight the difference within it.
  const isSingleReplacement = (at) => lines[at]?.sign === "-" && lines[at + 1]?.sign === "+" && lines[at - 1]?.sign !== "-" && lines[at + 2]?.sign !== "+";
  const rows = lines.map(({ sign, text = "" }, i) => {
    const other = isSingleReplacement(i) ? lines[i + 1] : isSingleReplacement(i - 1) ? lines[i - 1] : null;
    const content = other ? highlightChange([...text], [...(other.text ?? "")]) : renderBytes(utf8(text));
    return h("div", { class: `row ${KINDS[sign] ?? ""}` }, h("span", { class: "sign" }, sign), h("span", {}, content));
  });
  return h("div", { class: "diff code" }, rows);
}
