// The parts that views are built from. Preact changes only the nodes that differ, which keeps the
// scroll position, the focus and the selection. Strings always become text nodes.

import { navigationCount } from "./address.js";
import { Component, h, render } from "./preact.mjs";

export { h };

/** @typedef {import("./preact.mjs").ComponentChildren} Content */

/**
 * Makes an element of index.html show the content.
 * @param {string} id
 * @param {Content} content
 */
export function show(id, content) {
  render(content, document.getElementById(id));
}

/**
 * @param {Content} label
 * @param {string | null} title
 * @param {(event: MouseEvent) => void} onclick
 * @param {object} [props]
 */
export function button(label, title, onclick, props = {}) {
  return h("button", { type: "button", title, onclick, ...props }, label);
}

/**
 * @param {string} title
 * @param {string} [note]
 */
export function heading(title, note) {
  return h("div", { class: "heading" }, h("h1", {}, title), note ? h("p", {}, note) : null);
}

/**
 * @param {string} title
 * @param {Content} text
 */
export function empty(title, text) {
  return h("div", { class: "empty" }, h("strong", {}, title), h("p", {}, text));
}

/**
 * @param {string} className
 * @param {string[]} columns
 * @param {Content} rows
 */
export function table(className, columns, rows) {
  return h("table", { class: className }, h("thead", {}, h("tr", {}, columns.map((name) => h("th", {}, name)))), h("tbody", {}, rows));
}

/**
 * @param {(fields: HTMLFormControlsCollection) => void} onSubmit
 * @param {...Content} controls
 */
export function toolbar(onSubmit, ...controls) {
  const onsubmit = (event) => {
    event.preventDefault();
    onSubmit(event.currentTarget.elements);
  };
  return h("form", { class: "toolbar", onsubmit }, ...controls);
}

/** Selects the text of the view's first input for keys. */
export function editPrefix() {
  document.querySelector("#view .prefix")?.select();
}

class Field extends Component {
  ref = { current: null };

  componentDidMount() {
    this.componentDidUpdate(this.props);
  }

  componentDidUpdate(previous) {
    const input = this.ref.current;
    const { value } = this.props;
    const overrides = this.navigation !== navigationCount() || (value !== previous.value && document.activeElement !== input);
    if (overrides && input.value !== value) input.value = value;
    this.navigation = navigationCount();
  }

  render({ value, ...props }) {
    return h("input", { type: "text", spellcheck: false, autocomplete: "off", autocapitalize: "none", ...props, ref: this.ref });
  }
}

/**
 * An input that shows a part of the address. What the user types stays until the next navigation.
 * @param {string} value
 * @param {object} props
 */
export function field(value, props) {
  return h(Field, { ...props, value });
}

class Memo extends Component {
  shouldComponentUpdate({ inputs }) {
    return inputs.some((input, i) => input !== this.props.inputs[i]);
  }

  render({ draw }) {
    return draw();
  }
}

/**
 * Content that is costly to draw, and is drawn again only when one of its inputs changes.
 * @param {string | number} key tells it from its siblings
 * @param {unknown[]} inputs
 * @param {() => Content} draw
 */
export function memo(key, inputs, draw) {
  return h(Memo, { key, inputs, draw });
}
