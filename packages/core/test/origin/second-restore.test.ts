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
