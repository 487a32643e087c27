// The login form, which replaces the view when the cluster requires authentication.

import { login } from "./api.js";
import { Component } from "./preact.mjs";
import { h } from "./ui.js";

/** Its property onDone runs after a successful login. */
export class LoginForm extends Component {
  name = { current: null };

  componentDidMount() {
    this.name.current.focus();
  }

  async submit(event) {
    event.preventDefault();
    const { user, password } = event.currentTarget.elements;
    this.setState({ busy: true, error: "" });
    try {
      await login(user.value, password.value);
      this.props.onDone();
    } catch (failure) {
      this.setState({ busy: false, error: failure.message });
      password.value = "";
      password.focus();
    }
  }

  render(_, { busy, error }) {
    return h(
      "form",
      { class: "login card", onsubmit: (event) => this.submit(event) },
      h("h1", {}, "Log in"),
      h("p", { class: "muted" }, "Authentication is enabled. Your roles determine what you can see. The session ends when you close this tab."),
      h("label", {}, "User name", h("input", { name: "user", autocomplete: "username", required: true, autocapitalize: "none", spellcheck: false, ref: this.name })),
      h("label", {}, "Password", h("input", { name: "password", type: "password", autocomplete: "current-password", required: true })),
      h("p", { class: "error", role: "alert" }, error || null),
      h("button", { type: "submit", class: "primary", disabled: busy }, "Log in"),
    );
  }
}
