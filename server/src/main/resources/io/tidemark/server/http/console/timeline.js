// The revision slider. It runs from the compact revision to the current revision, and marks the
// revisions at which the selected key changed.

import { call, isAbort } from "./api.js";
import { button, count, formatDateTime, h, show } from "./dom.js";

export class Timeline {
  /**
   * onMove(revision) runs when the selection changes; 0 means that the view follows the current
   * revision.
   */
  constructor(onMove) {
    this.onMove = onMove;
    this.oldest = 1;
    this.newest = 1;
    this.revision = 0;
    this.marks = [];
    this.track = h("div", { class: "marks" });
    this.slider = h("input", { type: "range", min: "1", max: "1", value: "1", "aria-label": "Revision", oninput: () => this.go(Number(this.slider.value)) });
    this.revisionInput = h("input", { type: "text", inputmode: "numeric", class: "revision-input", "aria-label": "Revision number", onchange: () => this.go(Number(this.revisionInput.value.replaceAll(/\D/g, ""))) });
    this.statusLine = h("p", { class: "status", role: "status" });
    this.time = h("span", { class: "time" });
    this.currentButton = button("Current", "Follow the current revision (n)", () => this.go(this.newest));
    this.low = h("span", { class: "end" });
    this.high = h("span", { class: "end" });
    this.element = h(
      "section",
      { class: "timeline", "aria-label": "Revisions" },
      h("div", { class: "line" }, button("‹", "Previous revision ([)", () => this.step(-1)), this.revisionInput, button("›", "Next revision (])", () => this.step(1)), this.currentButton, this.statusLine, this.time),
      h("div", { class: "slider-row" }, this.low, h("div", { class: "slider" }, this.track, this.slider), this.high),
    );
  }

  get follows() {
    return this.revision === 0;
  }

  /** Updates the range of readable revisions. */
  bounds(oldest, newest) {
    this.oldest = Math.max(1, oldest);
    this.newest = Math.max(newest, this.newest);
    if (!this.follows && this.revision < this.oldest) this.go(this.oldest);
    else this.draw();
  }

  /** Marks the revisions at which the selected key changed. */
  mark(revisions) {
    this.marks = revisions;
    this.draw();
  }

  /** Shows when the selected revision was created. */
  async loadTime() {
    this.aborter?.abort();
    if (this.follows) return;
    this.aborter = new AbortController();
    const revision = this.revision;
    try {
      const response = await call("/console/api/revision-time", { revision: String(revision) }, this.aborter.signal);
      if (revision === this.revision) this.time.textContent = response.time_millis ? formatDateTime(Number(response.time_millis)) : "time unknown";
    } catch (failure) {
      if (!isAbort(failure)) this.time.textContent = "time unknown";
    }
  }

  step(by) {
    this.go((this.follows ? this.newest : this.revision) + by);
  }

  go(requested) {
    const revision = Math.min(this.newest, Math.max(this.oldest, Math.round(requested) || this.newest));
    const next = revision >= this.newest ? 0 : revision;
    if (next === this.revision) {
      this.draw();
      return;
    }
    this.revision = next;
    this.time.textContent = "";
    this.draw();
    this.onMove(next);
  }

  draw() {
    const selected = this.follows ? this.newest : this.revision;
    this.slider.min = String(this.oldest);
    this.slider.max = String(this.newest);
    this.slider.value = String(selected);
    if (document.activeElement !== this.revisionInput) this.revisionInput.value = count(selected);
    this.low.textContent = count(this.oldest);
    this.high.textContent = count(this.newest);
    this.currentButton.disabled = this.follows;
    this.element.classList.toggle("past", !this.follows);
    this.statusLine.textContent = this.follows ? "Showing the current revision" : `Showing revision ${count(selected)} (${count(this.newest - selected)} behind current)`;
    const width = Math.max(1, this.newest - this.oldest);
    const visible = this.marks.filter((mark) => mark >= this.oldest && mark <= this.newest).slice(0, 400);
    show(
      this.track,
      visible.map((mark) => h("i", { class: mark === selected ? "here" : "", style: { left: `${((mark - this.oldest) / width) * 100}%` } })),
    );
  }
}
