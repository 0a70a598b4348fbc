import { describe, expect, it } from "vitest";
import { search } from "../witness/support/search.js";
import { breaches } from "./support/breaches.js";
import { type Bounds, originModel } from "./support/model.js";

const timeout = 600_000;
const [hasShortLog, recordsEachEntry] = [true, true];

describe("no reachable state joins two histories or keeps a member out", { timeout }, () => {
  /** Each search must reach the step, or its bounds would be too small. */
  const searches: [Bounds, step: string][] = [
    [{ beginning: "bootstrap", restarts: 2 }, "a crashes in its start"],
    [{ beginning: "bootstrap", hasShortLog, recordsEachEntry, restarts: 1 }, "c gets a snapshot from a"],
    [{ beginning: "bootstrap", hasShortLog, actions: ["wipe"] }, "limit: a member has not applied the first request"],
    [{ beginning: "bootstrap", actions: ["force"] }, "c commit the URLs of c"],
    [{ beginning: "bootstrap", recordsEachEntry, actions: ["lose database"] }, "a is repaired by b"],
    [{ beginning: "bootstrap", hasRun: "all", actions: ["wipe", "wipe"] }, "c calls a: stop-lost-log"],
    [
      { beginning: "bootstrap", hasRun: "all", recordsEachEntry, actions: ["restore", "restore", "lose database"] },
      "lose database: c",
    ],
    [
      { beginning: "bootstrap", hasRun: "all", recordsEachEntry, actions: ["force", "replace", "lose database"] },
      "replace: b",
    ],
    [
      {
        beginning: "bootstrap",
        hasRun: "all",
        hasShortLog,
        recordsEachEntry,
        restarts: 1,
        actions: ["force", "lose database"],
      },
      "b is repaired by c",
    ],
    [{ beginning: "old stop", restarts: 1 }, "c gets an entry from a"],
    [{ beginning: "empty restore", hasShortLog, recordsEachEntry, restarts: 1 }, "c gets a snapshot from a"],
    [{ beginning: "restore", hasShortLog, recordsEachEntry, restarts: 1 }, "c verifies its data"],
    [{ beginning: "restore", actions: ["wipe"] }, "wipe: a"],
    [{ beginning: "restore", actions: ["force"] }, "force: c"],
    [{ beginning: "restore", hasShortLog, actions: ["restore"] }, "a and c elect a leader"],
    [{ beginning: "restore", hasRun: "two", hasShortLog, actions: ["restore", "restore"] }, "c gets a snapshot from a"],
    [
      { beginning: "restore", hasRun: "all", actions: ["restore another", "restore another"] },
      "a and b elect a leader",
    ],
    [
      { beginning: "restore", hasRun: "all", hasShortLog, restarts: 1, actions: ["replace", "lose database"] },
      "a50 is repaired by b",
    ],
    [{ beginning: "grown", hasRun: "all", restarts: 1, actions: ["wipe"] }, "wipe: a"],
    [{ beginning: "grown", hasRun: "all", restarts: 1, actions: ["force", "replace"] }, "replace: a"],
    [{ beginning: "etcd's restore", hasShortLog, restarts: 1 }, "c gets a snapshot from a"],
    ...(["bootstrap", "restore", "etcd's restore", "old restore", "migrated", "imported"] as const).flatMap(
      (beginning) =>
        (["restore", "restore with etcd's tool", "restore nothing with etcd's tool"] as const).map(
          (action): [Bounds, string] => [{ beginning, hasRun: "all", actions: [action, action] }, `${action}: c`],
        ),
    ),
    [{ beginning: "bootstrap", hasRun: "all", actions: ["remove", "wipe", "wipe"] }, "a and b elect a leader"],
    [{ beginning: "migrated", hasRun: "all", actions: ["remove", "wipe", "wipe"] }, "a and b elect a leader"],
    [{ beginning: "restore", hasRun: "all", actions: ["remove", "restore", "restore"] }, "a and b elect a leader"],
    [{ beginning: "bootstrap", actions: ["copy"] }, "copy: c"],
    [{ beginning: "grown", hasRun: "all", actions: ["replace", "copy"] }, "copy: a"],
  ];

  it.each(searches)("within %j", (bounds, step) => {
    const { harm, trace, steps } = search(originModel(bounds));
    expect([harm, trace]).toEqual([undefined, undefined]);
    expect([...steps]).toContain(step);
  });
});

describe("the search finds a violation when", { timeout }, () => {
  it.each(Object.entries(breaches))("%s", (_, { bounds, rules, harm }) => {
    expect(search(originModel(bounds, rules)).harm).toBe(harm);
  });
});
