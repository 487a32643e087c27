// The login form, which replaces the view when the cluster requires authentication.

import { login } from "./api.js";
import { h } from "./dom.js";

/** Creates the form. onDone() runs after a successful login. */
export function loginForm(onDone) {
  const name = h("input", { name: "user", autocomplete: "username", required: true, autocapitalize: "none", spellcheck: "false" });
  const password = h("input", { name: "password", type: "password", autocomplete: "current-password", required: true });
  const errorText = h("p", { class: "error", role: "alert" });
  const submitButton = h("button", { type: "submit", class: "primary" }, "Log in");
  async function submit(event) {
    event.preventDefault();
    submitButton.disabled = true;
    errorText.textContent = "";
    try {
      await login(name.value, password.value);
      onDone();
    } catch (failure) {
      errorText.textContent = failure.message;
      password.value = "";
      password.focus();
    } finally {
      submitButton.disabled = false;
    }
  }
  return h(
    "form",
    { class: "login card", onsubmit: submit },
    h("h1", {}, "Log in"),
    h("p", { class: "muted" }, "Authentication is enabled. Your roles determine what you can see. The session ends when you close this tab."),
    h("label", {}, "User name", name),
    h("label", {}, "Password", password),
    errorText,
    submitButton,
  );
}
