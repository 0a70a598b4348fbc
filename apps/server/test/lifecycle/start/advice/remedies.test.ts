import type { FindingKind } from "@quorate/core/condition";
import { findProblems } from "@quorate/features/diagnosis";
import { IntegrityCondition, MemberCondition, PeerCondition } from "@quorate/proto/internal";
import { expect, it } from "vitest";
import { launchHosts } from "../site.js";
import { runCommands } from "./follow.js";
import { realRemedies } from "./real-remedies.js";
import { simulatedRemedies } from "./simulated-remedies.js";

it.each(Object.entries({ ...simulatedRemedies, ...realRemedies }))(
  "the remedy of diagnose for %s works",
  (kind, test) => test(kind as FindingKind),
);

// The simulation shows that these remedies help, but has no `quoratectl` to run them with.
it("the commands for a slow leader and a probable bug run as shown, at a follower", async () => {
  const hosts = await launchHosts(3);
  const [leader, follower] = hosts;
  await leader.lead();
  const { revision } = JSON.parse(await follower.ctl("put", "key", "value", "-w", "json")).header;
  const ids = await Promise.all(hosts.map(async (host) => BigInt(`0x${await leader.idOf(host)}`)));
  const members = ids.map((memberId, at) =>
    MemberCondition.create({
      memberId,
      leader: at === 0,
      syncs: 100n,
      syncMedianUs: at === 0 ? 200_000n : 900n,
      peers: ids.filter((id) => id !== memberId).map((id) => PeerCondition.create({ memberId: id, connected: true })),
    }),
  );
  const evidence = { members, hasLeader: true, alarms: [], heartbeatMs: 100, slowRequests: [], nowMs: 0 };
  const adviceFor = (wanted: FindingKind, changes = {}): string =>
    findProblems({ ...evidence, ...changes }).find(({ kind }) => kind === wanted)?.advice ?? "";

  await runCommands(adviceFor("leader-should-move"), follower);
  const [{ Status: status }] = JSON.parse(await leader.ctl("endpoint", "status", "-w", "json"));
  expect(status.leader).not.toBe(status.header.member_id);

  const integrity = IntegrityCondition.create({ probableBug: "a record is unreadable" });
  const faulty = members.map((member) => ({ ...member, integrity }));
  await runCommands(adviceFor("probable-bug", { members: faulty, uncompactedRevision: revision }), follower);
  expect(await follower.ctl("scrub", "--status")).not.toContain("never");
});
