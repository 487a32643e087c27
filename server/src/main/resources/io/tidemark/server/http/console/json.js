// Pretty-prints JSON from its tokens, so that large numbers keep their precision.

import { escapeToString, utf8 } from "./bytes.js";
import { h } from "./ui.js";

const TOKEN = /\s+|("(?:[^"\\\u0000-\u001f]|\\.)*")|(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)|(true|false|null)|([[\]{},:])/y;

/** Returns the tokens as [kind, text] pairs, or null if the text is not a JSON object or array. */
function tokens(text) {
  try {
    const value = JSON.parse(text);
    if (value === null || typeof value !== "object") return null;
  } catch {
    return null;
  }
  const result = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < text.length) {
    const match = TOKEN.exec(text);
    if (!match) return null;
    if (match[1] !== undefined) result.push(["string", match[1]]);
    else if (match[2] !== undefined) result.push(["number", match[2]]);
    else if (match[3] !== undefined) result.push(["literal", match[3]]);
    else if (match[4] !== undefined) result.push(["punctuation", match[4]]);
  }
  return result;
}

/**
 * Returns indented lines of [kind, text] tokens, or null if the text is not a JSON object or array.
 */
export function jsonLines(text) {
  const all = tokens(text);
  if (all === null) return null;
  const lines = [[]];
  let depth = 0;
  const line = () => lines.push([["punctuation", "  ".repeat(depth)]]);
  const add = (kind, piece) => lines[lines.length - 1].push([kind, piece]);
  all.forEach(([kind, piece], i) => {
    const next = all[i + 1]?.[1];
    if (piece === "{" || piece === "[") {
      add(kind, piece);
      if (next !== "}" && next !== "]") {
        depth++;
        line();
      }
    } else if (piece === "}" || piece === "]") {
      const before = all[i - 1][1];
      if (before !== "{" && before !== "[") {
        depth--;
        line();
      }
      add(kind, piece);
    } else if (piece === "," && kind === "punctuation") {
      add(kind, piece);
      line();
    } else if (piece === ":" && kind === "punctuation") add(kind, ": ");
    else add(kind === "string" && next === ":" ? "name" : kind, piece);
  });
  return lines;
}

/** Renders the lines with syntax highlighting. */
export function jsonElement(lines) {
  return h(
    "pre",
    { class: "code json" },
    lines.flatMap((line) => [...line.map(([kind, piece]) => (kind === "punctuation" ? piece : h("span", { class: kind }, escapeToString(utf8(piece))))), "\n"]),
  );
}
