import { type Signal, signal } from "@preact/signals";
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { CommandTarget } from "./commands/command.js";
import { Drafts } from "./keys/drafts.js";
import type { Connection } from "./member/connection.js";
import { Health } from "./member/health.js";
import { DiagnosticsClient } from "./member/diagnostics.js";
import type { Session } from "./member/session.js";
import { Store } from "./member/store.js";
import { CurrentWatch } from "./watching/live-watch.js";

/** The state that survives a change of user. It holds nothing that a user has loaded or typed. */
export type PageState = Readonly<{
  connection: Connection;
  session: Session;
  /**
   * The member's read-only setting for the console. It hides all actions that change data, regardless of permissions.
   */
  isReadOnly: Signal<boolean>;
}>;

/** The state that all screens share. Each login gets a new instance, so no data can leak to the next user. */
export class App {
  readonly connection: Connection;
  readonly session: Session;
  readonly isReadOnly: Signal<boolean>;
  readonly user: string | undefined;
  /** The latest status of the members, which is polled. */
  readonly health: Health;
  readonly diagnostics: DiagnosticsClient;
  /** Reads and writes keys within the user's permissions. */
  readonly store: Store;
  /** The watch of the Watch screen, which keeps running while other screens are shown. */
  readonly watch: CurrentWatch;
  /** The edits that the user has not saved yet. */
  readonly drafts = new Drafts(sessionStorage);
  /** The confirmation of the last action, which is shown briefly and announced to screen readers. */
  readonly notice = signal<string | undefined>(undefined);

  constructor({ connection, session, isReadOnly }: PageState) {
    this.connection = connection;
    this.session = session;
    this.isReadOnly = isReadOnly;
    this.user = session.user.peek();
    this.health = new Health(connection);
    this.diagnostics = new DiagnosticsClient(connection);
    this.store = new Store(connection, session.rights);
    this.watch = new CurrentWatch(connection);
  }

  /** The endpoint and user for the equivalent `quoratectl` commands that the screens show. */
  get commandSetting(): CommandTarget {
    return { endpoint: this.connection.origin.value || location.origin, user: this.user };
  }

  /** Clears the stored drafts and stops the watch, which would otherwise outlive this object. */
  dispose(): void {
    this.drafts.clear();
    this.watch.end();
  }
}

const AppContext = createContext<App | undefined>(undefined);
export const AppProvider = AppContext.Provider;

export function useApp(): App {
  const app = useContext(AppContext);
  if (app === undefined) throw new Error("a screen is shown outside of the page");
  return app;
}
