import { EntryField, encodeEntry } from "@quorate/state-machine";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { LeaderPermissions } from "../../src/propose/leader-permissions.js";

const { put, authenticate, roleAdd } = EntryField;

it("answers as a scan of the log does, in any order of questions, appends and terms", async () => {
  const step = fc.record({
    field: fc.constantFrom(put, put, put, put, authenticate, roleAdd),
    behind: fc.nat(8),
    isNewTerm: fc.nat(9).map((chance) => chance === 0),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: "max" }), (steps) => {
      const fields: number[] = [];
      const raft = { term: 1 };
      const entryOf = (field: number) => encodeEntry(field, new Uint8Array(0), { proposer: 1, serial: 1 });
      const log = { lastIndex: 0, at: (index: number) => ({ kind: "normal", data: entryOf(fields[index - 1] ?? 0) }) };
      const permissions = new LeaderPermissions({ raft, log } as never);
      for (const { field, behind, isNewTerm } of steps) {
        if (isNewTerm) {
          raft.term++;
          fields.splice(-2);
        }
        log.lastIndex = fields.push(field);
        const index = Math.max(0, log.lastIndex - behind);
        expect(permissions.isUnchangedSince(index as never)).toBe(!fields.slice(index).includes(roleAdd));
      }
    }),
  );
});

it("assumes a change in entries that are no longer in memory", () => {
  const log = { lastIndex: 9, at: (index: number) => (index > 5 ? { kind: "conf-change" } : undefined) };
  const permissions = new LeaderPermissions({ raft: { term: 1 }, log } as never);
  expect([5, 4].map((index) => permissions.isUnchangedSince(index as never))).toEqual([true, false]);
});
