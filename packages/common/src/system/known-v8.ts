import process from "node:process";

/** Whether the tuning flags have been checked against this version of V8, which complains about flags that it lacks. */
export const isKnownV8 = process.versions.v8.startsWith("14.6.");

/** @returns the flags on a known version of V8, and otherwise none. */
export const ifKnownV8 = (...flags: string[]): string[] => (isKnownV8 ? flags : []);
