import { checkType } from "@quorate/common";
import { checkOneOf } from "@quorate/common/internal";
import { checked } from "./checks.js";

/** Calls the application. If that throws, the error is an unhandled rejection, and the client's state stays intact. */
export function notify(callback: () => void): void {
  try {
    callback();
  } catch (error) {
    void Promise.reject(error);
  }
}

/** The listeners of an object's events. `Events` maps the name of each event to the argument of its listeners. */
export class Emitter<Events> {
  readonly #listeners: ReadonlyMap<keyof Events, Set<(event: never) => void>>;

  constructor(names: readonly (keyof Events & string)[]) {
    this.#listeners = new Map(names.map((name) => [name, new Set()]));
  }

  /** @returns a function that removes the listener. */
  on<Name extends keyof Events>(name: Name, listener: (event: Events[Name]) => void): () => void {
    checked("client/bad-option", () => {
      checkOneOf(name, "the name of an event", [...this.#listeners.keys()] as string[]);
      checkType(listener, "a listener", "function");
    });
    const listeners = this.#listeners.get(name);
    // The wrapper keeps two subscriptions of one function apart.
    const subscription = (event: Events[Name]) => listener(event);
    listeners?.add(subscription);
    return () => void listeners?.delete(subscription);
  }

  emit<Name extends keyof Events>(name: Name, event: Events[Name]): void {
    for (const listener of [...(this.#listeners.get(name) ?? [])]) notify(() => listener(event as never));
  }
}
