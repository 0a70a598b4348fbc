import assert from "node:assert/strict";
import { test } from "node:test";
import { oldestPeerCommit, releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { memberBinary } from "@quorate/tests-harness";
import { failOver, restart, startPair, valueAt } from "../witness/two-members.ts";

const released = releasedBinaryOrSkip(oldestPeerCommit, "the upgrade with a witness");

test("a witness of 0.7.0 serves through an upgrade, also of a member that serves alone, and a rollback", async () => {
  await using stack = new AsyncDisposableStack();
  const { m1, m2 } = await startPair(stack, { binary: released });
  await failOver(m2, m1, "before the upgrade");
  await restart(m1, memberBinary());
  m2.start();
  await failOver(m1, m2, "written by 0.7.0");
  m1.start();
  for (const binary of [memberBinary(), released]) {
    await failOver(m2, m1, binary);
    m2.replaceBinary(binary);
    m2.start();
    await failOver(m1, m2, binary);
    m1.start();
  }
  for (const key of ["before the upgrade", "written by 0.7.0"]) assert.equal(await valueAt(m1, key), "written alone");
});
