import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runScripts } from "@quorate/testkit";
import { executeScript } from "@quorate/testkit/internal";
import { describe, expect, it } from "vitest";
import { thresholds } from "../../src/contract/thresholds.js";
import { MachineRunner } from "./support/script-runner.js";

const directory = join(import.meta.dirname, "scripts");

runScripts(directory, () => new MachineRunner());

describe("a script fails without the threshold", () => {
  const never = 1e9;
  /** For each threshold, the value that removes its rule, and a script that needs it. */
  const removals: {
    [Group in "time" | "link" | "leader" | "disk" | "cpu" | "service"]: Removals<(typeof thresholds)[Group]>;
  } = {
    time: {
      jitter: [0, "busy-member"],
      brief: [0, "follower-behind"],
      pause: [0, "throttled"],
      window: [0, "follower-delayed"],
    },
    link: {
      late: [0, "follower-delayed"],
      cut: [0, "all-links-slow"],
      slowTicks: [1, "occasional-loss"],
      severeShare: [never, "rare-long-stalls"],
      lossyStalls: [never, "follower-lossy"],
      distance: [0, "follower-delayed"],
      bytesPerMs: [never, "large-values"],
      usableBytesPerMs: [never, "large-values"],
      idleProbe: [0, "probes"],
      busyProbes: [never, "probes"],
      smallProbes: [1, "cut-ends"],
    },
    leader: {
      election: [0, "leader-delayed"],
      optionalTransfer: [0, "leader-lossy"],
      backoff: [0, "leader-delayed"],
      backoffFactorMax: [never, "failed-transfers"],
      unresponsiveSilence: [1, "leader-receives-nothing"],
      campaignSlot: [never, "leader-killed"],
      vote: [never, "distant-members"],
    },
    disk: {
      lastStage: [never, "all-disks-slow"],
      stallFactor: [0, "all-disks-slow"],
      memory: [0, "all-disks-slow"],
      throttledShare: [1, "follower-disk"],
      slowMs: [0, "slow-disk"],
    },
    cpu: {
      workFactor: [0, "busy-leader"],
      starvedShare: [0, "leader-paused-once"],
    },
    service: {
      outage: [0, "failed-election"],
      moveWatches: [0, "follower-cut"],
      noLeader: [0, "follower-cut"],
    },
  };
  type Removals<Group> = Record<keyof Group, [value: number, script: string]>;

  const expectChange = async (group: object, name: string, [value, script]: [number, string]): Promise<void> => {
    const text = readFileSync(join(directory, `${script}.txt`), "utf8");
    const original: unknown = Reflect.get(group, name);
    Reflect.set(group, name, value);
    try {
      expect(await executeScript(text, new MachineRunner())).not.toBe(text);
    } finally {
      Reflect.set(group, name, original);
    }
  };

  it("periodMsMin", () => expectChange(thresholds, "periodMsMin", [0, "follower-cut-briefly"]));
  for (const [group, names] of Object.entries(removals))
    for (const [name, removal] of Object.entries<[number, string]>(names))
      it(`${group}.${name}`, () => expectChange(thresholds[group as keyof typeof removals], name, removal));
});
