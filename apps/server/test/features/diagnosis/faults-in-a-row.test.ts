import type { MemberId } from "@quorate/common";
import { DiagnoseRequest, DiagnoseResponse, TracesResponse } from "@quorate/proto";
import type { Finding } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { clusters } from "../../support/clusters.js";
import { faulty } from "../../support/faulty-cluster.js";

const mustStart = clusters();

type Fault = "suspended" | "killed" | "cut off" | "one cut link" | "slow links" | "slow disk" | "full disk";

/** A cluster whose first leader suffers the faults. */
async function started() {
  const full = new Set<MemberId>();
  const parts = await faulty(await mustStart({ ports: ({ member }) => ({ hasFreeSpace: () => !full.has(member) }) }));
  const { harness, cluster, leader, followers, around, between } = parts;
  const machine = cluster.machine(leader);
  let suspended: MemberId | undefined;
  const begin = (fault: Fault) => {
    suspended = fault === "suspended" ? leader : undefined;
    if (fault === "suspended") cluster.pause(leader);
    else if (fault === "killed") cluster.crash(leader, "process");
    else if (fault === "cut off") around(leader, { isCut: true });
    else if (fault === "one cut link") between(leader, followers[0], { isCut: true });
    else if (fault === "slow links") around(leader, { delayMs: 200 });
    else if (fault === "slow disk") machine.syncMs = { min: 150, max: 180 };
    else full.add(leader);
  };
  const end = (fault: Fault) => {
    suspended = undefined;
    if (fault === "suspended") cluster.wake(leader);
    else around(leader, {});
  };
  const ask = async (at: MemberId, method: string, request: Uint8Array) => {
    const call = harness.begin(at, `Insight/${method}`, request);
    await cluster.until(() => call.isOver);
    return call.message as Uint8Array;
  };
  /** Relays the views of all members, as the CLI does. */
  const causes = async () => {
    const members = [];
    for (const id of cluster.running.filter((one) => one !== suspended))
      members.push(...DiagnoseResponse.decode(await ask(id, "Diagnose", new Uint8Array())).members.slice(0, 1));
    const request = DiagnoseRequest.encode({ relayed: { members } });
    return DiagnoseResponse.decode(await ask(followers[1], "Diagnose", request)).analysis?.causes ?? [];
  };
  /** A put at a follower waits for the election that the fault causes. */
  const failOver = async (fault: Fault) => {
    begin(fault);
    const put = harness.begin(followers[0], "KV/Put", { key: "a" });
    await cluster.until(() => put.isOver);
    await cluster.advance(4000);
  };
  const summary = async () =>
    TracesResponse.decode(await ask(followers[0], "Traces", new Uint8Array())).traces.find(({ method }) =>
      method.endsWith("Put"),
    )?.explanation;
  return { ...parts, begin, end, causes, failOver, summary };
}

function effectsOf(cause: { symptoms: Finding[]; reactions: string[] } | undefined): string {
  if (cause === undefined) throw new Error("the cause was not found");
  return [...cause.symptoms.map(({ sentence }) => sentence), ...cause.reactions].join("\n");
}

describe("the diagnosis of two faults in a row", () => {
  it.each<[Fault, Fault, string]>([
    ["suspended", "slow disk", "slow-disk"],
    ["suspended", "full disk", "disk-full"],
    ["suspended", "slow links", "slow-link"],
    ["suspended", "cut off", "cut-link"],
    ["suspended", "killed", "member-away"],
    ["cut off", "cut off", "cut-link"],
    ["one cut link", "slow links", "slow-link"],
  ])("does not blame the election after a leader was %s on a later fault: %s", async (first, second, kind) => {
    const { leader, load, begin, end, causes, failOver, elections } = await started();
    await failOver(first);
    end(first);
    await load(8000);
    expect(elections()).toBe(1);
    begin(second);
    await load(12_000);
    const cause = (await causes()).find(({ finding }) => finding?.kind === kind);
    expect(cause?.finding?.memberIds).toEqual([leader]);
    expect(effectsOf(cause)).not.toMatch(/became the leader|election|was stalled/);
  });

  it("does not blame a member's exit for the hand-over after one of its links was cut", async () => {
    const { load, begin, causes, failOver } = await started();
    await failOver("one cut link");
    begin("killed");
    await load(4000);
    const [cause] = await causes();
    expect([cause?.finding?.kind, effectsOf(cause)]).toEqual(["member-away", ""]);
  });

  it("does not blame a slow disk for the election after its member was suspended", async () => {
    const { load, begin, end, causes, failOver } = await started();
    begin("slow disk");
    await load(6000);
    await failOver("suspended");
    end("suspended");
    await load(8000);
    const cause = (await causes()).find(({ finding }) => finding?.kind === "slow-disk");
    expect(effectsOf(cause)).not.toMatch(/became the leader|election/);
  });

  it.each<Fault>(["suspended", "killed", "cut off", "one cut link"])(
    "still blames the election on a fault that has lasted for over a minute: %s",
    async (fault) => {
      const { cluster, causes, failOver } = await started();
      await failOver(fault);
      await cluster.advance(65_000);
      expect(effectsOf((await causes())[0])).toContain("became the leader");
    },
  );
});

describe("the summary of a put that has waited for an election", () => {
  it.each<[Fault, string]>([
    ["one cut link", "had a cut link to member m"],
    ["suspended", "did not respond"],
    ["cut off", "did not respond"],
  ])("says of a leader with this fault, %s, that it %s", async (fault, reason) => {
    const { leader, failOver, summary } = await started();
    await failOver(fault);
    expect(await summary()).toContain(`because leader m${leader} ${reason}`);
  });

  it("has the old leader's own reason once the link works again", async () => {
    const { cluster, leader, end, failOver, summary } = await started();
    await failOver("one cut link");
    end("one cut link");
    await cluster.advance(5000);
    expect(await summary()).toMatch(new RegExp(`because leader m${leader} had a cut link$`));
  });
});
