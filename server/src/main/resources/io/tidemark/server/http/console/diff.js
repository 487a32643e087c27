// Shows the change that one version of a key made, as the member has computed it. Within a changed
// line, the part between the common prefix and suffix is highlighted.

import { call } from "./api.js";
import { renderBytes, toBase64, utf8 } from "./bytes.js";
import { h } from "./dom.js";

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

/** Loads and renders the diff of the version that a revision created. */
export async function loadDiff(key, revision, signal) {
  const { lines = [] } = await call("/console/api/format", { key: toBase64(key), revision: String(revision), diff: true }, signal);
  // If exactly one line was replaced by one line, highlight the difference within it.
  const isSingleReplacement = (at) => lines[at]?.sign === "-" && lines[at + 1]?.sign === "+" && lines[at - 1]?.sign !== "-" && lines[at + 2]?.sign !== "+";
  const rows = lines.map(({ sign, text = "" }, i) => {
    const other = isSingleReplacement(i) ? lines[i + 1] : isSingleReplacement(i - 1) ? lines[i - 1] : null;
    const content = other ? highlightChange([...text], [...(other.text ?? "")]) : renderBytes(utf8(text));
    return h("div", { class: `row ${KINDS[sign] ?? ""}` }, h("span", { class: "sign" }, sign), h("span", {}, content));
  });
  return h("div", { class: "diff code" }, rows);
}
