import type { MemberId } from "@quorate/common";
import { isLinkFault } from "@quorate/core/contract";
import { DiagnoseRequest, DiagnoseResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { clusters } from "../../support/clusters.js";
import { faulty } from "../../support/faulty-cluster.js";

const mustStart = clusters();

async function started() {
  const parts = await faulty(await mustStart());
  const { harness, cluster } = parts;
  const ask = async (at: MemberId, request: DiagnoseRequest = {}) => {
    const call = harness.begin(at, "Insight/Diagnose", DiagnoseRequest.encode(request));
    await cluster.until(() => call.isOver);
    return DiagnoseResponse.decode(call.message as Uint8Array);
  };
  /** Relays the views of all members, as the CLI does. */
  const diagnose = async (at: MemberId) => {
    const members = [];
    for (const id of cluster.running) members.push(...(await ask(id)).members.slice(0, 1));
    const response = await ask(at, { relayed: { members } });
    const findings = response.findings.filter(({ severity }) => severity > 0);
    const faults = findings.map(
      ({ kind, facts, memberIds }) => `${facts.find(({ name }) => name === "fault")?.value ?? kind} ${memberIds}`,
    );
    const text = findings.map(({ sentence, advice }) => `${sentence} ${advice}`).join("\n");
    return { faults, text, reasons: response.network?.leaderChanges.map(({ reason }) => reason) };
  };
  return { ...parts, ask, diagnose };
}

describe("the diagnosis of a network fault", () => {
  const lostQuorum = "the cluster loses its quorum";
  const slowWrites = "every write waits for a faulty link";
  it.each([
    ["leader", "cut", { isCut: true }, lostQuorum],
    ["follower", "cut", { isCut: true }, lostQuorum],
    ["leader", "lossy", { lossChance: 0.15 }, slowWrites],
    ["follower", "lossy", { lossChance: 0.15 }, slowWrites],
    ["leader", "slow", { delayMs: 200 }, slowWrites],
    ["leader", "drops-large-packets", { frameBytesMax: 1400 }, lostQuorum],
  ])("names the links of a %s as %s, until they heal", async (role, name, fault, risk) => {
    const { cluster, leader, followers, around, load, diagnose } = await started();
    const victim = role === "leader" ? leader : followers[0];
    const others = cluster.running.filter((id) => id !== victim);
    around(victim, fault);
    await load(16_000);
    const { faults, text } = await diagnose(followers[1]);
    expect(faults).toEqual(others.map((id) => `${name} ${[id, victim].sort()}`));
    expect(text).toContain(`Member m${victim} sends its clients to other members`);
    expect(text).toContain(`If member m${others.join(" or m")} fails too, ${risk}.`);
    expect(text).toContain("cannot tell which direction");
    expect(text.includes(`became the leader because member m${victim}`)).toBe(role === "leader");
    around(victim, {});
    await cluster.advance(20_000);
    expect((await diagnose(victim)).faults).toEqual([]);
  });

  it("names one cut link, and the member that now holds the cluster together", async () => {
    const { leader, followers, between, load, diagnose, ask } = await started();
    between(leader, followers[0], { isCut: true });
    await load(4000);
    expect((await ask(leader)).findings.map(({ kind }) => kind)).not.toContain("member-away");
    const { faults, text, reasons } = await diagnose(leader);
    expect([faults, reasons]).toEqual([[`cut ${[leader, followers[0]].sort()}`], ["cut-link"]]);
    expect(text).toContain(`If member m${followers[1]} fails too, ${lostQuorum}.`);
  });

  it("names the direction when a leader can only send", async () => {
    const { cluster, leader, followers, load, diagnose } = await started();
    for (const id of followers) cluster.network.impair(id, leader, { isCut: true });
    await load(4000);
    const { text } = await diagnose(followers[0]);
    for (const id of followers) expect(text).toContain(`from member m${id} to member m${leader} is cut`);
  });

  it("advises nothing destructive on the word of a member that is cut off", async () => {
    const { cluster, leader, around, ask } = await started();
    around(leader, { isCut: true });
    await cluster.advance(10_000);
    const { findings } = await ask(leader);
    expect(findings).toMatchObject([{ kind: "no-leader", memberIds: [leader] }]);
    expect(findings[0]?.advice).not.toMatch(/force|remove/);
  });

  it("blames no link for a member that is killed and restarted", async () => {
    const { harness, cluster, leader, followers, diagnose } = await started();
    const states = new Set<string | undefined>();
    const observe = async () => {
      for (let tick = 0; tick < 60; tick++) {
        await cluster.advance(100);
        for (const at of cluster.running)
          for (const to of harness.founders) states.add(harness.member(at).core.linkState(to));
      }
    };
    cluster.crash(leader, "process");
    await observe();
    expect(await diagnose(followers[0])).toMatchObject({ faults: [`member-away ${leader}`], reasons: ["stopped"] });
    await harness.start(leader);
    await observe();
    expect([...states].filter(isLinkFault)).toEqual([]);
    expect((await diagnose(leader)).faults).toEqual([]);
  });

  it.each(["an unknown member", "the leader itself"])(
    "does not explain a change by a transfer to %s",
    async (target) => {
      const { harness, cluster, leader, followers, diagnose } = await started();
      await harness.ask(leader, "Maintenance/MoveLeader", {
        targetID: target === "the leader itself" ? `${leader}` : "99",
      });
      cluster.pause(leader);
      await cluster.until(() => followers.some((id) => harness.member(id).api.state.leader === id));
      cluster.wake(leader);
      await cluster.advance(1000);
      expect((await diagnose(followers[0])).reasons).toEqual(["timeout"]);
    },
  );

  it("lists the last eight leader changes", async () => {
    const { harness, cluster, leader, followers, diagnose } = await started();
    for (let round = 0; round < 10; round++) {
      const [from, to] = round % 2 === 0 ? [leader, followers[0]] : [followers[0], leader];
      await harness.must(from, "Maintenance/MoveLeader", { targetID: `${to}` });
      await cluster.advance(300);
    }
    expect(await diagnose(followers[1])).toMatchObject({ faults: [], reasons: Array(8).fill("requested") });
  });
});
