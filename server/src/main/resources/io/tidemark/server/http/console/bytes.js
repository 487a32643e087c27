// Converts keys and values, which are arbitrary bytes, to and from text that is safe to display.

import { h } from "./ui.js";

const STRICT_DECODER = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const ENCODER = new TextEncoder();

// Control characters, format characters (bidirectional overrides, zero-width characters), line and
// paragraph separators, surrogates, and private-use or unassigned code points.
const NON_PRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}\p{Cn}]/u;

// What is printable, but leaves a name looking like another: a space at an end or beside a space,
// any other kind of space, and characters without a glyph.
const BLANK = /(^ +| +$| {2,}|(?:(?! )[\p{Zs}\p{Default_Ignorable_Code_Point}\u2800])+)/u;

export const EMPTY = new Uint8Array(0);

export function fromBase64(text) {
  if (!text) return EMPTY;
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

export function toBase64(bytes) {
  let binary = "";
  for (let i = 0; i < bytes.length; i += 0x8000) {
    binary += String.fromCharCode(...bytes.subarray(i, i + 0x8000));
  }
  return btoa(binary);
}

export function utf8(text) {
  return ENCODER.encode(text);
}

/** Decodes the bytes as UTF-8. Returns null if they are not valid UTF-8. */
export function asText(bytes) {
  try {
    return STRICT_DECODER.decode(bytes);
  } catch {
    return null;
  }
}

export function bytesEqual(a, b) {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

export function startsWith(bytes, prefix) {
  return bytes.length >= prefix.length && bytesEqual(bytes.subarray(0, prefix.length), prefix);
}

/** Returns the range_end that selects all keys with the prefix, like clientv3.GetPrefixRangeEnd. */
export function prefixEnd(prefix) {
  for (let i = prefix.length - 1; i >= 0; i--) {
    if (prefix[i] < 255) {
      const end = prefix.slice(0, i + 1);
      end[i]++;
      return end;
    }
  }
  return new Uint8Array([0]);
}

function escapeByte(byte) {
  return `\\x${byte.toString(16).padStart(2, "0")}`;
}

function escapeCodePoint(character) {
  if (character === "\n") return "\\n";
  if (character === "\t") return "\\t";
  if (character === "\r") return "\\r";
  const point = character.codePointAt(0);
  return point < 0x80 ? escapeByte(point) : `\\u{${point.toString(16)}}`;
}

// Returns the length of the valid UTF-8 sequence that starts at the offset, or 0 if there is none.
function sequenceLength(bytes, offset) {
  const first = bytes[offset];
  const length = first < 0x80 ? 1 : first >= 0xc2 && first < 0xe0 ? 2 : first >= 0xe0 && first < 0xf0 ? 3 : first >= 0xf0 && first < 0xf5 ? 4 : 0;
  if (length === 0 || offset + length > bytes.length) return 0;
  return length === 1 || asText(bytes.subarray(offset, offset + length)) !== null ? length : 0;
}

/**
 * Splits the bytes into runs of plain text and escapes. Non-printable characters and invalid UTF-8
 * are escaped, so that one key cannot imitate another.
 */
function runs(bytes, keepLines = false) {
  const result = [];
  const add = (text, escaped) => {
    const last = result[result.length - 1];
    if (last && last.escaped === escaped) last.text += text;
    else result.push({ text, escaped });
  };
  const decoded = asText(bytes);
  const plain = (text) => {
    for (const character of text) {
      const kept = keepLines && (character === "\n" || character === "\t");
      if (!kept && NON_PRINTABLE.test(character)) add(escapeCodePoint(character), true);
      else add(character, false);
    }
  };
  if (decoded !== null) {
    plain(decoded);
    return result;
  }
  for (let i = 0; i < bytes.length; ) {
    const length = sequenceLength(bytes, i);
    if (length === 0) add(escapeByte(bytes[i++]), true);
    else {
      plain(STRICT_DECODER.decode(bytes.subarray(i, i + length)));
      i += length;
    }
  }
  return result;
}

// Like runs, but also escapes blanks.
function nameRuns(bytes) {
  const split = (text) => text.split(BLANK).map((part, i) => (i % 2 ? { text: [...part].map(escapeCodePoint).join(""), escaped: true } : { text: part, escaped: false }));
  return runs(bytes).flatMap((run) => (run.escaped ? run : split(run.text)));
}

/** Returns at most maxBytes of the bytes, without ending inside a UTF-8 sequence. */
export function truncate(bytes, maxBytes) {
  if (bytes.length <= maxBytes) return bytes;
  const start = [1, 2, 3].map((back) => maxBytes - back).find((offset) => offset >= 0 && offset + sequenceLength(bytes, offset) > maxBytes);
  return bytes.subarray(0, start ?? maxBytes);
}

// Escapes are highlighted to distinguish them from literal text.
function renderRuns(bytes, maxBytes, split) {
  const truncated = truncate(bytes, maxBytes);
  return h(
    "bdi",
    { class: "bytes", dir: "ltr" },
    split(truncated).map((run) => (run.escaped ? h("span", { class: "esc" }, run.text) : run.text || null)),
    truncated === bytes ? null : h("span", { class: "esc" }, "…"),
  );
}

/** Renders at most maxBytes of a value. */
export function renderBytes(bytes, { keepLines = false, maxBytes = Infinity } = {}) {
  return renderRuns(bytes, maxBytes, (shown) => runs(shown, keepLines));
}

/** Renders at most maxBytes of a key or a user's name, so that it looks like no other. */
export function renderName(bytes, maxBytes) {
  return renderRuns(bytes, maxBytes, nameRuns);
}

/** Returns the bytes as a string with escapes, for tooltips. */
export function escapeToString(bytes) {
  return runs(bytes).map((run) => run.text).join("");
}

/** Parses user input into bytes: UTF-8 text, with \xNN for a single byte and \\ for a backslash. */
export function parseInput(text) {
  const out = [];
  const pattern = /\\x([0-9a-fA-F]{2})|\\\\|[^\\]+|\\/gu;
  for (const [piece, code] of text.matchAll(pattern)) {
    if (code) out.push(parseInt(code, 16));
    else out.push(...utf8(piece === "\\\\" ? "\\" : piece));
  }
  return new Uint8Array(out);
}

/** Formats bytes as user input; the inverse of parseInput. */
export function formatInput(bytes) {
  return escapeUnprintable(bytes).split(BLANK).map((part, i) => (i % 2 ? [...utf8(part)].map(escapeByte).join("") : part)).join("");
}

function escapeUnprintable(bytes) {
  const decoded = asText(bytes);
  if (decoded !== null && !NON_PRINTABLE.test(decoded)) return decoded.replaceAll("\\", "\\\\");
  let text = "";
  for (let i = 0; i < bytes.length; ) {
    const length = sequenceLength(bytes, i);
    const character = length ? STRICT_DECODER.decode(bytes.subarray(i, i + length)) : "";
    if (!length || NON_PRINTABLE.test(character)) {
      for (let j = 0; j < Math.max(1, length); j++) text += escapeByte(bytes[i + j]);
    } else text += character === "\\" ? "\\\\" : character;
    i += Math.max(1, length);
  }
  return text;
}
