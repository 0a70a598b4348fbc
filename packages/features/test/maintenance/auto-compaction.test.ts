import type { Revision } from "@quorate/common";
import type { AutoCompactionOptions } from "@quorate/core/contract";
import { CompactionRequest } from "@quorate/proto";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { AutoCompaction } from "../../src/maintenance/auto-compaction.js";

const minuteMs = 60_000;

/** A store that grows by ten revisions a minute. `log` holds `minute: revision` of each proposal. */
function build(options: AutoCompactionOptions, more: { isLeader?: () => boolean; isLost?: () => boolean } = {}) {
  const clock = new SimulatedClock();
  const log: string[] = [];
  const messages: string[] = [];
  let compacted: number | undefined;
  const note = (message: string): void => void messages.push(message);
  const logger = { debug: note, info: note, warn: note, error: note, fatal: note };
  const compaction = new AutoCompaction(
    {
      state: {
        mvcc: {
          get revision() {
            return (1 + Math.floor(clock.monotonicMs() / minuteMs) * 10) as Revision;
          },
          get compactedRevision() {
            return compacted as Revision | undefined;
          },
        },
      },
      live: { autoCompaction: options },
      leadership: {
        get isLeader() {
          return more.isLeader?.() ?? true;
        },
      },
      proposals: {
        proposeInternal: (_, body) => {
          const { revision } = CompactionRequest.decode(body);
          log.push(`${Math.round(clock.monotonicMs() / minuteMs)}: ${revision}`);
          if (more.isLost?.() !== true) compacted = Number(revision);
          return { proposer: 1, serial: log.length };
        },
      },
    },
    { clock, logger },
  );
  compaction.start();
  return { clock, log, messages, compaction };
}

describe("AutoCompaction", () => {
  it("keeps a period of history: after the first one it compacts each period", async () => {
    const { clock, log } = build({ mode: "periodic", retentionMs: 10 * minuteMs });
    await clock.advance(9.5 * minuteMs);
    expect(log).toEqual([]);
    await clock.advance(21 * minuteMs);
    expect(log).toEqual(["10: 1", "20: 101", "30: 201"]);
  });

  it("compacts each hour when the period is longer", async () => {
    const { clock, log } = build({ mode: "periodic", retentionMs: 180 * minuteMs });
    await clock.advance(301 * minuteMs);
    expect(log).toEqual(["180: 1", "240: 601", "300: 1201"]);
  });

  it("keeps a number of revisions, and checks every five minutes", async () => {
    const { clock, log, messages } = build({ mode: "revision", retention: 60 });
    await clock.advance(16 * minuteMs);
    expect(log).toEqual(["10: 41", "15: 91"]);
    expect(messages).toEqual([
      "starting auto revision compaction",
      "completed auto revision compaction",
      "starting auto revision compaction",
    ]);
  });

  it("proposes nothing while another member leads, and goes on from its own samples when it leads", async () => {
    let isLeader = false;
    const { clock, log } = build({ mode: "periodic", retentionMs: 10 * minuteMs }, { isLeader: () => isLeader });
    await clock.advance(25.5 * minuteMs);
    expect(log).toEqual([]);
    isLeader = true;
    await clock.advance(minuteMs);
    expect(log).toEqual(["26: 161"]);
  });

  it("proposes again at the next check if a proposal was lost", async () => {
    let isLost = true;
    const { clock, log, messages } = build({ mode: "periodic", retentionMs: 10 * minuteMs }, { isLost: () => isLost });
    await clock.advance(10.5 * minuteMs);
    isLost = false;
    await clock.advance(minuteMs);
    expect(log).toEqual(["10: 1", "11: 11"]);
    expect(messages).toContain("failed auto periodic compaction");
  });

  it("does nothing when it is off or stopped", async () => {
    const off = build({ mode: "off" });
    expect(off.clock.timerCount).toBe(0);
    const { clock, compaction } = build({ mode: "revision", retention: 1 });
    compaction.stop();
    expect(clock.timerCount).toBe(0);
  });
});
