import { expect, it } from "vitest";
import { openDirectory } from "../../src/origin/machine.js";
import { generation, snapshot } from "./support/marker-contents.js";

it("a new restore replaces the generation of an earlier one that was never verified", () => {
  const log = { hasHardState: true, snapshot: { index: 3, term: 1 }, hasEntries: false };
  const stored = `${JSON.stringify({ snapshot, restoredIndex: 3, generation })}\n`;
  const markers = {
    has: (file: string) => file === "origin",
    read: (file: string) => (file === "origin" ? stored : undefined),
  };
  const { record } = openDirectory(log, { markers, hasDatabase: true, fingerprint: () => snapshot });
  expect(record).toEqual({ snapshot, restoredIndex: 3 });
});

it("a start does not read the database for a fingerprint that the restore has recorded", () => {
  const log = { hasHardState: true, snapshot: { index: 3, term: 1 }, hasEntries: false };
  const text = `${JSON.stringify({ snapshot, restoredIndex: 3 })}\n`;
  const markers = {
    has: (file: string) => file === "origin",
    read: (file: string) => (file === "origin" ? text : undefined),
  };
  const recorded = openDirectory(log, { markers, hasDatabase: true, fingerprint: () => expect.unreachable() });
  const none = { has: () => false, read: () => undefined };
  expect(recorded).toEqual(openDirectory(log, { markers: none, hasDatabase: true, fingerprint: () => snapshot }));
});
