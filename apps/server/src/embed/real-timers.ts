import timers from "node:timers";

/** Taken at load time, since the application's tests may replace them with fake ones later. */
export const { setTimeout, clearTimeout } = timers;
