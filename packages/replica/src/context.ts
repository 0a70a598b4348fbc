import type { Settings } from "./options.js";
import type { Ports } from "./ports.js";
import type { ReplicaError } from "./replica-error.js";
import type { Storage } from "./storage.js";

/** What all parts of a running replica share. */
export type Context = Readonly<{
  settings: Settings;
  ports: Ports;
  storage: Storage;
  /** Reports a problem that does not stop the replica. */
  warn(error: ReplicaError): void;
  /** Stops the replica. */
  fail(cause: unknown): void;
}>;
