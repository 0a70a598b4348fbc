import process from "node:process";

/**
 * The groups of tuning flags that each V8 version supports, under names that callers pass to `ifV8Has`. V8 complains
 * about unknown flags, so an unlisted version gets none of them.
 */
const versions: Readonly<Record<string, readonly string[]>> = {
  "12.4": ["young-buffers"],
  "13.6": ["young-buffers", "young-growth", "external-memory", "compilers"],
  "14.6": ["compilers"],
};

/** What this V8 supports; undefined if its flags have not been checked. */
export const v8Features = versions[process.versions.v8.split(".", 2).join(".")];

/** @returns the flags if this V8 has the feature, and otherwise none. */
export const ifV8Has = (feature: string, ...flags: string[]): string[] => (v8Features?.includes(feature) ? flags : []);
