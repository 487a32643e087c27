// DOM and formatting helpers. Strings always become text nodes; the console never parses markup.

const SVG = "http://www.w3.org/2000/svg";

function fill(element, props, children) {
  for (const [name, value] of Object.entries(props)) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name === "style") Object.assign(element.style, value);
    else if (name === "value" || name === "checked" || name === "disabled") element[name] = value;
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat(4).filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

/** Creates an HTML element. Children are elements or strings. */
export function h(tag, props = {}, ...children) {
  return fill(document.createElement(tag), props, children);
}

/** Creates an SVG element. */
export function s(tag, props = {}, ...children) {
  return fill(document.createElementNS(SVG, tag), props, children);
}

/** Replaces the children of an element. */
export function show(element, ...children) {
  element.replaceChildren(...children.flat(4).filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

export function button(label, title, onclick, props = {}) {
  return h("button", { type: "button", title, onclick, ...props }, label);
}

/** Creates a view's heading, with an optional description and controls. */
export function heading(title, note, ...tools) {
  return h("div", { class: "heading" }, h("h1", {}, title), note ? h("p", {}, note) : null, h("div", { class: "controls" }, tools));
}

export function empty(title, text) {
  return h("div", { class: "empty" }, h("strong", {}, title), h("p", {}, text));
}

const GROUPED = new Intl.NumberFormat("en-US");

/** Formats an integer with thousands separators. */
export function count(number) {
  return GROUPED.format(number);
}

/** Formats a byte count with a binary unit. */
export function size(bytes) {
  let value = Number(bytes);
  for (const unit of ["B", "KiB", "MiB", "GiB"]) {
    if (value < 1024 || unit === "GiB") return `${value < 10 && unit !== "B" ? value.toFixed(1) : Math.round(value)} ${unit}`;
    value /= 1024;
  }
  return "";
}

/** Formats a number compactly: 950, 1.2k, 38k, 1.4M. */
export function short(number) {
  const magnitude = Math.abs(number);
  if (magnitude >= 1e9) return `${trim(number / 1e9)}G`;
  if (magnitude >= 1e6) return `${trim(number / 1e6)}M`;
  if (magnitude >= 1e3) return `${trim(number / 1e3)}k`;
  return trim(number);
}

function trim(number) {
  const magnitude = Math.abs(number);
  return String(Number(number.toFixed(magnitude >= 10 ? 0 : magnitude >= 1 ? 1 : 2)));
}

/** Formats a decimal member, cluster or lease ID in hexadecimal, as etcdctl does. */
export function hex(id) {
  return BigInt(id).toString(16);
}

/** Formats milliseconds since the epoch as a local date and time: 2026-03-01 09:30:00. */
export function formatDateTime(millis) {
  const date = new Date(millis);
  const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()].map((part) => String(part).padStart(2, "0"));
  return `${day.join("-")} ${formatTime(date)}`;
}

/** Formats the time since an instant: 12 s, 5 min, 3 h. */
export function age(millis) {
  const seconds = Math.round((Date.now() - millis) / 1000);
  return seconds < 120 ? `${seconds} s` : seconds < 7200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}

export function formatTime(date = new Date()) {
  return date.toTimeString().slice(0, 8);
}
