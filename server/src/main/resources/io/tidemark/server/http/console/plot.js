// SVG line charts. Colors come from the style sheet, so they follow the theme.

import { Component } from "./preact.mjs";
import { h } from "./ui.js";

const WIDTH = 360;
const HEIGHT = 96;

// Rounds the axis maximum up, so that the scale does not change with every sample.
function ceiling(value, binary = false) {
  if (!(value > 0)) return 1;
  if (binary) return 2 ** Math.ceil(Math.log2(value));
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((step) => step * magnitude).find((step) => step >= value * 0.9999);
}

function path(values, top, span) {
  let line = "";
  let open = false;
  values.forEach((value, i) => {
    if (value === null || value === undefined || Number.isNaN(value)) {
      open = false;
      return;
    }
    const x = WIDTH - ((values.length - 1 - i) / (span - 1)) * WIDTH;
    const y = HEIGHT - (Math.min(value, top) / top) * (HEIGHT - 6) - 1;
    line += `${open ? "L" : "M"}${x.toFixed(1)} ${y.toFixed(1)}`;
    open = true;
  });
  return line;
}

/**
 * A chart of one or more series over the last `span` samples. `unit` formats a value. If `binary`
 * is true, the axis maximum is a power of two. `series` is [{ name, values }], with the newest
 * value last.
 */
export class Plot extends Component {
  render({ title, unit, span, binary, series }, { offset = null }) {
    const highest = Math.max(0, ...series.flatMap(({ values }) => values.filter((value) => Number.isFinite(value))));
    const top = ceiling(highest, binary);
    const onpointermove = (event) => {
      const box = event.currentTarget.getBoundingClientRect();
      this.setState({ offset: Math.round((1 - (event.clientX - box.left) / box.width) * (span - 1)) });
    };
    const x = WIDTH * (1 - offset / (span - 1));
    const chart = h(
      "svg",
      { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", "aria-label": title, onpointermove, onpointerleave: () => this.setState({ offset: null }) },
      [HEIGHT - 0.5, HEIGHT / 2].map((y) => h("line", { class: "grid", x1: "0", x2: WIDTH, y1: y, y2: y })),
      h("g", {}, lines(series, top, span)),
      offset !== null && h("line", { class: "cursor", x1: x, x2: x, y1: "0", y2: HEIGHT }),
    );
    return h("figure", { class: "plot" }, h("figcaption", {}, h("h2", {}, title), legend(series, unit, offset ?? 0)), h("div", { class: "field" }, h("span", { class: "top" }, unit(top)), chart));
  }
}

function lines(series, top, span) {
  return series.map(({ values }, i) => {
    const line = path(values, top, span);
    if (!line) return null;
    const first = WIDTH - ((values.length - 1) / (span - 1)) * WIDTH;
    const filled = series.length === 1 && !line.slice(1).includes("M");
    return [filled && h("path", { class: `area s${i + 1}`, d: `${line}L${WIDTH} ${HEIGHT}L${first.toFixed(1)} ${HEIGHT}Z` }), h("path", { class: `line s${i + 1}`, d: line, "vector-effect": "non-scaling-stroke" })];
  });
}

// Shows the values that are a number of samples old.
function legend(series, unit, offset) {
  const item = ({ name, values }, i) => {
    const value = values[values.length - 1 - offset];
    return h("li", {}, name && [h("i", { class: `key s${i + 1}` }), `${name} `], h("b", {}, Number.isFinite(value) ? unit(value) : "–"));
  };
  return h("ul", { class: "legend" }, series.map(item));
}

/** Creates a sparkline. */
export function sparkline(values, span = 60) {
  const top = ceiling(Math.max(0, ...values.filter(Number.isFinite)));
  return h(
    "svg",
    { class: "spark", viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true" },
    h("path", { class: "line s1", d: path(values, top, span), "vector-effect": "non-scaling-stroke" }),
  );
}
