// The revision slider. It runs from the compact revision to the current revision, and marks the
// revisions at which the selected key changed.

import { amend } from "./address.js";
import { call } from "./api.js";
import { compactedTitle } from "./failures.js";
import { count, formatDateTime } from "./format.js";
import { button, field, h } from "./ui.js";

// The slider fires many events while it is dragged, and browsers limit changes of the address.
const DEBOUNCE_MS = 90;
const MAX_MARKS = 400;

/** Selects the readable revision that is nearest to the target. The newest one is followed. */
function moveTo(target, { oldest, newest }, options) {
  amend({ rev: target >= newest ? null : Math.max(oldest, target) }, options);
}

export function stepRevision(by, page) {
  moveTo((page.revision || page.newest) + by, page);
}

export class Timeline {
  /** The slider's position until it is in the address. */
  dragged = null;

  /** Whether this drag has changed the address, so that Back undoes it as a whole. */
  continued = false;

  constructor(queries, redraw) {
    Object.assign(this, { queries, redraw });
  }

  drag(target, page) {
    this.cancelDrag();
    this.dragged = target;
    this.timer = setTimeout(() => {
      moveTo(target, page, { replace: this.continued });
      this.continued = true;
    }, DEBOUNCE_MS);
    this.redraw();
  }

  cancelDrag() {
    clearTimeout(this.timer);
    this.dragged = null;
  }

  render(page, marks) {
    const { revision, oldest, newest } = page;
    const selected = revision || newest;
    const onchange = (event) => amend({ rev: Number(event.target.value.replaceAll(/\D/g, "").slice(0, 15)) || null });
    const begin = (event) => void (this.continued &&= Boolean(event.repeat));
    const position = this.dragged ?? Math.max(oldest, Math.min(newest, selected));
    const slider = h("input", { type: "range", min: oldest, max: newest, value: String(position), "aria-label": "Revision", onpointerdown: begin, onkeydown: begin, oninput: (event) => this.drag(Number(event.target.value), page) });
    const width = Math.max(1, newest - oldest);
    const ticks = marks.filter((mark) => mark >= oldest && mark <= newest).slice(0, MAX_MARKS).map((mark) => h("i", { class: mark === selected ? "here" : "", style: { left: `${((mark - oldest) / width) * 100}%` } }));
    return h(
      "section",
      { class: `timeline ${revision ? "past" : ""}`, "aria-label": "Revisions" },
      h(
        "div",
        { class: "line" },
        button("‹", "Previous revision ([)", () => stepRevision(-1, page)),
        field(count(this.dragged ?? selected), { inputmode: "numeric", class: "revision-input", "aria-label": "Revision number", onchange }),
        button("›", "Next revision (])", () => stepRevision(1, page)),
        button("Current", "Follow the current revision (n)", () => amend({ rev: null }), { disabled: !revision }),
        h("p", { class: "status", role: "status" }, status(page)),
        h("span", { class: "time" }, revision >= oldest && revision <= newest && this.time(revision)),
      ),
      h("div", { class: "slider-row" }, h("span", { class: "end" }, count(oldest)), h("div", { class: "slider" }, h("div", { class: "marks" }, ticks), slider), h("span", { class: "end" }, count(newest))),
    );
  }

  time(revision) {
    const { data, failure } = this.queries.ask(`time ${revision}`, null, (signal) => call("/console/api/revision-time", { revision: String(revision) }, signal), { edition: 0, background: true });
    return data?.time_millis ? formatDateTime(Number(data.time_millis)) : data || failure ? "time unknown" : "";
  }
}

function status({ revision, oldest, newest }) {
  if (!revision) return "Showing the current revision";
  if (revision < oldest) return compactedTitle(revision);
  if (revision > newest) return `Revision ${count(revision)} is after the last known one`;
  return `Showing revision ${count(revision)} (${count(newest - revision)} behind current)`;
}
