import { signal } from "@preact/signals";
import { render } from "preact";
import { App, AppProvider } from "./app.js";
import { Connection } from "./member/connection.js";
import { Session } from "./member/session.js";
import { keepFocusIn } from "./components/keep-focus.js";
import { guardTypedText } from "./components/typed-text.js";
import { beginLoginHistory } from "./route.js";
import { Shell } from "./shell.js";
import "./style/base.css";
import "./style/parts.css";
import "./style/screens.css";

const connection = new Connection();
const page = { connection, session: new Session(connection), isReadOnly: signal(false) };
const root = document.getElementById("page") ?? document.body;
let app: App | undefined;

keepFocusIn(root);
addEventListener("beforeunload", guardTypedText);
addEventListener("securitypolicyviolation", ({ blockedURI }) => connection.recordBlocked(blockedURI));
// The browser's back/forward cache would revive this page with its token and data, even after a later page of the same
// tab has logged out.
addEventListener("pagehide", () => render(null, root));
addEventListener("pageshow", ({ persisted }) => {
  if (persisted) location.reload();
});
// Loaded and typed data belongs to one user, so all state and components are rebuilt when the user changes.
page.session.user.subscribe(() => {
  render(null, root);
  app?.dispose();
  // Keep the URL's parameters at the first login, so that a link opened before it still works.
  if (app !== undefined) beginLoginHistory({ keepsValues: app.user === undefined });
  app = new App(page);
  render(
    <AppProvider value={app}>
      <Shell />
    </AppProvider>,
    root,
  );
});
