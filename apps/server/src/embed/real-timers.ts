import timers from "node:timers";

/** Captured at load time, since the application's tests may install fake timers later. */
export const { setTimeout, clearTimeout } = timers;
