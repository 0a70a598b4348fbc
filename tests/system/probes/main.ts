// Checks the table of probes against real members of Quorate and of etcd. Arguments select states by a part of their names.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { check, finishChecks } from "@quorate/tests-harness";
import { buildReference } from "../../../scripts/ci/build-etcd.ts";
import { Stage } from "./stage.ts";
import { arrangements } from "./states.ts";
import { type Probe, type State, table } from "./table.ts";

/** Longer than a member takes to notice any of the faults, or to stop waiting for a quorum. */
const settleMs = 10_000;

async function checkState(state: State, binary: string | undefined, expected: readonly Probe[]): Promise<void> {
  const { flags, arrange, isBrief } = arrangements[state];
  await using stage = await Stage.prepare(binary, flags);
  await arrange(stage, binary);
  if (!isBrief) await sleep(settleMs);
  for (let round = isBrief ? 1 : 2; round > 0; round--)
    assert.deepEqual(new Set(await stage.passing()), new Set(expected));
}

const etcd = process.env.PEER_ETCD ?? buildReference();
const parts = process.argv.slice(2);
for (const state of Object.keys(table) as State[]) {
  if (parts.length > 0 && !parts.some((part) => state.includes(part))) continue;
  const { quorate: ours, etcd: theirs } = table[state];
  await Promise.all([
    check(`Quorate, ${state}`, () => checkState(state, undefined, ours)),
    theirs && check(`etcd, ${state}`, () => checkState(state, etcd, theirs)),
  ]);
}
await finishChecks();
