// Formats numbers, IDs and times.

const GROUPED = new Intl.NumberFormat("en-US");

/**
 * Formats an integer with thousands separators.
 * @param {number | bigint} number
 */
export function count(number) {
  return GROUPED.format(number);
}

/**
 * Formats a byte count with a binary unit.
 * @param {number | string} bytes
 */
export function size(bytes) {
  let value = Number(bytes);
  for (const unit of ["B", "KiB", "MiB", "GiB"]) {
    if (value < 1024 || unit === "GiB") return `${value < 10 && unit !== "B" ? value.toFixed(1) : Math.round(value)} ${unit}`;
    value /= 1024;
  }
  return "";
}

/**
 * Formats a number compactly: 950, 1.2k, 38k, 1.4M.
 * @param {number} number
 */
export function short(number) {
  const magnitude = Math.abs(number);
  if (magnitude >= 1e9) return `${trim(number / 1e9)}G`;
  if (magnitude >= 1e6) return `${trim(number / 1e6)}M`;
  if (magnitude >= 1e3) return `${trim(number / 1e3)}k`;
  return trim(number);
}

/** @param {number} number */
function trim(number) {
  const magnitude = Math.abs(number);
  return String(Number(number.toFixed(magnitude >= 10 ? 0 : magnitude >= 1 ? 1 : 2)));
}

/**
 * Formats a decimal member, cluster or lease ID in hexadecimal, as etcdctl does.
 * @param {string} id
 */
export function hex(id) {
  return BigInt(id).toString(16);
}

/**
 * Formats milliseconds since the epoch as a local date and time: 2026-03-01 09:30:00.
 * @param {number} millis
 */
export function formatDateTime(millis) {
  const date = new Date(millis);
  const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()].map((part) => String(part).padStart(2, "0"));
  return `${day.join("-")} ${formatTime(date)}`;
}

/**
 * Formats the time since an instant.
 * @param {number} millis
 */
export function age(millis) {
  return duration(Date.now() - millis);
}

/**
 * Formats a length of time: 12 s, 5 min, 3 h.
 * @param {number} millis
 */
export function duration(millis) {
  const seconds = Math.round(millis / 1000);
  return seconds < 120 ? `${seconds} s` : seconds < 7200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}

/** @param {Date} [date] */
export function formatTime(date = new Date()) {
  return date.toTimeString().slice(0, 8);
}
