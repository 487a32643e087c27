// A line-based diff of two values. Within a changed line, the part between the common prefix and
// suffix is highlighted.

import { asText, bytesEqual, renderBytes, utf8 } from "./bytes.js";
import { h } from "./dom.js";
import { hexLines } from "./hex.js";
import { jsonLines, lineTexts } from "./json.js";
import { kubernetesLines, kubernetesObject } from "./kubernetes.js";

// The maximum size of the LCS table. Larger inputs are shown as a full replacement.
const MAX_CELLS = 1_000_000;
const MAX_ROWS = 400;
const MAX_LINE_BYTES = 2000;

/**
 * Splits both values into lines in a common format: Kubernetes fields, hex, JSON or plain text.
 */
function linesOf(a, b) {
  const objects = [a, b].map(kubernetesObject);
  if ([a, b].every((bytes, i) => objects[i] || bytes.length === 0)) return objects.map((object) => (object ? lineTexts(kubernetesLines(object)) : []));
  const texts = [asText(a), asText(b)];
  if (texts.includes(null)) return [a, b].map((bytes) => hexLines(bytes.subarray(0, 16 * 512)));
  const formatted = texts.map((text) => (text.length < 200_000 ? jsonLines(text) : null));
  return formatted.includes(null) ? texts.map((text) => (text === "" ? [] : text.split("\n"))) : formatted.map(lineTexts);
}

/** Returns the edit script as [sign, line] pairs, where sign is " ", "-" or "+". */
export function compare(before, after) {
  let head = 0;
  while (head < before.length && head < after.length && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < before.length - head && tail < after.length - head && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++;
  const a = before.slice(head, before.length - tail);
  const b = after.slice(head, after.length - tail);
  const kept = (lines) => lines.map((line) => [" ", line]);
  return [...kept(before.slice(0, head)), ...lcsDiff(a, b), ...kept(before.slice(before.length - tail))];
}

function lcsDiff(a, b) {
  if ((a.length + 1) * (b.length + 1) > MAX_CELLS) {
    return [...a.map((line) => ["-", line]), ...b.map((line) => ["+", line])];
  }
  // longest[i][j] is the length of the longest common subsequence (LCS) of a[i..] and b[j..].
  const width = b.length + 1;
  const longest = new Uint32Array((a.length + 1) * width);
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      longest[i * width + j] = a[i] === b[j] ? longest[(i + 1) * width + j + 1] + 1 : Math.max(longest[(i + 1) * width + j], longest[i * width + j + 1]);
    }
  }
  const steps = [];
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      steps.push([" ", a[i++]]);
      j++;
    } else if (i < a.length && (j === b.length || longest[(i + 1) * width + j] >= longest[i * width + j + 1])) steps.push(["-", a[i++]]);
    else steps.push(["+", b[j++]]);
  }
  return steps;
}

// Collapses unchanged lines, except for the context around each change.
function collapseUnchanged(steps, around = 3) {
  const near = steps.map(([sign], i) => sign !== " " || steps.slice(Math.max(0, i - around), i + around + 1).some(([other]) => other !== " "));
  const kept = [];
  steps.forEach((step, i) => {
    if (near[i]) kept.push(step);
    else if (i === 0 || near[i - 1]) kept.push(["…", ""]);
  });
  return kept;
}

// Renders a line as its common prefix, the highlighted difference and its common suffix.
function highlightChange(line, other) {
  let head = 0;
  while (head < line.length && head < other.length && line[head] === other[head]) head++;
  let tail = 0;
  while (tail < line.length - head && tail < other.length - head && line[line.length - 1 - tail] === other[other.length - 1 - tail]) tail++;
  const text = (from, to) => renderBytes(utf8(line.slice(from, to).join("")), { maxBytes: MAX_LINE_BYTES });
  return [text(0, head), h("mark", {}, text(head, line.length - tail)), text(line.length - tail, line.length)];
}

/** Renders the diff of two values. */
export function renderDiff(before, after) {
  const [a, b] = linesOf(before, after);
  const steps = collapseUnchanged(compare(a, b));
  if (!steps.some(([sign]) => sign !== " " && sign !== "…")) return h("p", { class: "muted" }, bytesEqual(before, after) ? "The value did not change." : "The value changed in a part that is not shown.");
  const rows = steps.slice(0, MAX_ROWS).map(([sign, line], i) => {
    // If exactly one line was replaced by one line, highlight the difference within it.
    const isSingleReplacement = (at) => steps[at]?.[0] === "-" && steps[at + 1]?.[0] === "+" && steps[at - 1]?.[0] !== "-" && steps[at + 2]?.[0] !== "+";
    const other = sign === "-" && isSingleReplacement(i) ? steps[i + 1][1] : sign === "+" && isSingleReplacement(i - 1) ? steps[i - 1][1] : null;
    const text = other === null ? [renderBytes(utf8(line), { maxBytes: MAX_LINE_BYTES })] : highlightChange([...line], [...other]);
    const kind = sign === "-" ? "removed" : sign === "+" ? "added" : sign === " " ? "" : "gap";
    return h("div", { class: `row ${kind}` }, h("span", { class: "sign" }, sign), h("span", {}, text));
  });
  if (steps.length > MAX_ROWS) rows.push(h("p", { class: "muted" }, `${steps.length - MAX_ROWS} more lines`));
  return h("div", { class: "diff code" }, rows);
}
