import type { MemberId } from "@quorate/common";
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { expect, it } from "vitest";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

it("a member that catches up with compressible values raises no alarm over data that fits", async () => {
  const quotaBytes = 1_000_000;
  const harness = await mustStart({ options: { quotaBytes, reportedQuotaBytes: quotaBytes } });
  const leader = await harness.led();
  const behind = harness.founders.find((id) => id !== leader) as MemberId;
  const data = new DataGenerator(1);
  await harness.cluster.until(() => harness.founders.every((id) => harness.member(id).state.mvcc.format === 2));
  harness.cluster.pause(behind);
  for (let i = 0; i < 20; i++) {
    await harness.must(leader, "KV/Put", { key: `${i}`, value: data.token(5000).repeat(20) });
    await harness.cluster.finished(harness.member(leader).state.mvcc.flush());
  }
  harness.cluster.wake(behind);
  const { mvcc } = harness.member(behind).state;
  await harness.cluster.until(() => mvcc.writeBufferBytes() > quotaBytes);

  await harness.must(behind, "KV/Put", { key: "after", value: "catching up" });
  await harness.level();
  expect(harness.member(leader).state.alarms.isActive(AlarmType.NOSPACE)).toBe(false);
});

const smallQuota = { options: { quotaBytes: 150_000, reportedQuotaBytes: 150_000 } };
const tooLarge = { key: "k", value: new DataGenerator(1).token(200_000) };
const noSpace = { error: { code: 8, message: "etcdserver: mvcc: database space exceeded" } };

it("proposes one alarm for all the writes that it refuses before the alarm is applied", async () => {
  const harness = await mustStart({ ...smallQuota, members: 1 });
  const member = await harness.led();
  await harness.level();
  const lastIndex = async () => Number((await harness.must(member, "Maintenance/Status", {})).raftIndex);
  const before = await lastIndex();
  for (let write = 0; write < 4; write++) harness.begin(member, "KV/Put", tooLarge);
  expect(await harness.ask(member, "KV/Put", tooLarge)).toEqual(noSpace);
  await harness.cluster.advance(1000);
  expect(harness.member(member).state.alarms.isActive(AlarmType.NOSPACE)).toBe(true);
  expect((await lastIndex()) - before).toBe(1);
});

it("raises the alarm again after it was cleared in the batch that raised it", async () => {
  const harness = await mustStart({ ...smallQuota, members: 1 });
  const memberID = await harness.led();
  const alarm = { memberID, alarm: AlarmType.NOSPACE };
  for (let round = 0; round < 2; round++) {
    harness.begin(memberID, "KV/Put", tooLarge);
    const cleared = await harness.must(memberID, "Maintenance/Alarm", { action: AlarmAction.DEACTIVATE, ...alarm });
    expect(cleared).toMatchObject({ alarms: [alarm] });
  }
});

it("raises the alarm again after its proposal was lost with the leader", async () => {
  const harness = await mustStart(smallQuota);
  const leader = await harness.led();
  const memberID = harness.founders.find((id) => id !== leader) as MemberId;
  harness.cluster.pause(leader);
  expect(await harness.ask(memberID, "KV/Put", tooLarge)).toEqual(noSpace);
  await harness.cluster.advance(100);
  harness.cluster.crash(leader, "process");
  await harness.cluster.advance(10_000);
  expect(await harness.must(memberID, "Maintenance/Alarm", {})).toMatchObject({ alarms: [] });

  expect(await harness.ask(memberID, "KV/Put", tooLarge)).toEqual(noSpace);
  const alarms = [{ memberID, alarm: AlarmType.NOSPACE }];
  expect(await harness.must(memberID, "Maintenance/Alarm", {})).toMatchObject({ alarms });
});
