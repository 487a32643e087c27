// Copies text to the clipboard.

/**
 * Must be called from the handler of a click or a key press.
 * @param {string} text
 * @returns {Promise<boolean>} whether the browser allowed it
 */
export async function copyText(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text).then(() => true, () => false);
  // Over plain HTTP, only localhost has navigator.clipboard. Safari runs the older command only
  // with a selection, and a text area would change line ends, so the event supplies the text.
  const focused = document.activeElement;
  const area = Object.assign(document.createElement("textarea"), { className: "offscreen", value: " ", readOnly: true });
  area.addEventListener("copy", (event) => {
    event.clipboardData.setData("text/plain", text);
    event.preventDefault();
  });
  document.body.append(area);
  area.select();
  const copied = document.execCommand("copy");
  area.remove();
  focused?.focus({ preventScroll: true });
  return copied;
}
