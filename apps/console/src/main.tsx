import { signal } from "@preact/signals";
import { render } from "preact";
import { App, AppProvider } from "./app.js";
import { Connection } from "./member/connection.js";
import { Session } from "./member/session.js";
import { keepFocusIn } from "./components/keep-focus.js";
import { clearRouteValues } from "./route.js";
import { Shell } from "./shell.js";
import "./style/base.css";
import "./style/parts.css";
import "./style/screens.css";

const connection = new Connection();
const page = { connection, session: new Session(connection), isReadOnly: signal(false) };
const root = document.getElementById("page") ?? document.body;
let app: App | undefined;

keepFocusIn(root);
addEventListener("securitypolicyviolation", ({ blockedURI }) => connection.recordBlocked(blockedURI));
// Loaded and typed data belongs to one user, so all state and components are rebuilt when the user changes.
page.session.user.subscribe(() => {
  render(null, root);
  app?.dispose();
  // Keep the URL's parameters at the first login, so that a link opened before it still works.
  if (app?.user !== undefined) clearRouteValues();
  app = new App(page);
  render(
    <AppProvider value={app}>
      <Shell />
    </AppProvider>,
    root,
  );
});
