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

it("a start takes the restore's fingerprint, unless the database was replaced", () => {
  const log = { hasHardState: true, snapshot: { index: 3, term: 1 }, hasEntries: false };
  const text = `${JSON.stringify({ snapshot, restoredIndex: 3, fileStamp: "a" })}\n`;
  const markers = {
    has: (file: string) => file === "origin",
    read: (file: string) => (file === "origin" ? text : undefined),
  };
  const directory = { markers, hasDatabase: true, fileStamp: "a", fingerprint: () => expect.unreachable() };
  const other = { digest: "cccc", revision: 7 };
  const replaced = openDirectory(log, { ...directory, fileStamp: "b", fingerprint: () => other });
  expect(replaced.record).toEqual({ snapshot: other, restoredIndex: 3 });
  const recorded = openDirectory(log, directory);
  const none = { has: () => false, read: () => undefined };
  expect(recorded).toEqual(openDirectory(log, { markers: none, hasDatabase: true, fingerprint: () => snapshot }));
});
