// The rules that scripts/lint applies to JavaScript. Patterns are relative to the root of the repository.

import { createRequire } from "node:module";

const require = createRequire(new URL("../../.tools/lint-javascript/", import.meta.url));
const globals = require("globals");
const CONSOLE = "server/src/main/resources/**";

export default [
  require("@eslint/js").configs.recommended,
  { files: [CONSOLE + "/*.{js,mjs}"], languageOptions: { globals: globals.browser } },
  { ignores: [CONSOLE], languageOptions: { globals: globals.node } },
];
