import type { RaftInput } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { InputQueue } from "../../src/contract/input-queue.js";

const tick: RaftInput = { kind: "tick" };
const campaign: RaftInput = { kind: "campaign" };
const proposal: RaftInput = { kind: "propose", data: new Uint8Array(1), proposalId: 1 };

/** An inbox, the turns it has asked for, and the inputs of each round. */
function buildInputQueue() {
  const turns: (() => void)[] = [];
  const rounds: string[][] = [];
  const inputQueue = new InputQueue({ turn: (run) => void turns.push(run) });
  const take = (inputs: readonly RaftInput[]): boolean => {
    rounds.push(inputs.map(({ kind }) => kind));
    return false;
  };
  return { inbox: inputQueue, turns, rounds, take };
}

describe("InputQueue", () => {
  it("delivers the inputs of an event loop iteration at its end, in order", () => {
    const { inbox: inputQueue, turns, rounds, take } = buildInputQueue();
    inputQueue.open(take);
    inputQueue.push(tick);
    inputQueue.pushAll([campaign, tick]);
    expect([turns.length, rounds]).toEqual([1, []]);
    turns[0]?.();
    expect(rounds).toEqual([["tick", "campaign", "tick"]]);
  });

  it.each([
    [false, "read"],
    [true, undefined],
  ])("steps a peer's batch after its read, unless the member is short of CPU time (%s)", (isShort, expected) => {
    const turns: unknown[] = [];
    const inputQueue = new InputQueue({ turn: (_, after) => void turns.push(after), isShortOfCpu: () => isShort });
    inputQueue.pushAll([tick], "read");
    expect(turns).toEqual([expected]);
  });

  it("buffers inputs until it is opened", () => {
    const { inbox: inputQueue, turns, rounds, take } = buildInputQueue();
    inputQueue.push(tick);
    for (const turn of turns.splice(0)) turn();
    inputQueue.push(campaign);
    inputQueue.open(take);
    for (const turn of turns.splice(0)) turn();
    expect(rounds.flat()).toEqual(["tick", "campaign"]);
  });

  it("delivers at once on stepNow, including earlier inputs", () => {
    const { inbox: inputQueue, rounds, take } = buildInputQueue();
    inputQueue.open(take);
    inputQueue.push(tick);
    inputQueue.stepNow(campaign);
    expect(rounds).toEqual([["tick", "campaign"]]);
  });

  it("yields the thread if inputs keep arriving, and continues in the next iteration", () => {
    const { inbox: inputQueue, turns } = buildInputQueue();
    let rounds = 0;
    inputQueue.open(() => {
      rounds += 1;
      inputQueue.push(tick);
      return true;
    });
    inputQueue.stepNow(tick);
    const first = rounds;
    expect(turns).toHaveLength(1);
    turns[0]?.();
    expect(rounds).toBe(2 * first);
  });

  it("delivers batches of a hundred inputs if early delivery is allowed", () => {
    for (const isEarly of [true, false]) {
      const { inbox: inputQueue, turns, rounds, take } = buildInputQueue();
      inputQueue.open(take, () => isEarly);
      inputQueue.pushAll(new Array(250).fill(tick));
      turns[0]?.();
      expect(rounds.map((inputs) => inputs.length).filter((length) => length > 0)).toEqual(
        isEarly ? [100, 100, 50] : [250],
      );
    }
  });

  it("delivers nothing after it has stopped", () => {
    const { inbox: inputQueue, turns, rounds, take } = buildInputQueue();
    inputQueue.open(take);
    inputQueue.push(tick);
    inputQueue.stop();
    inputQueue.push(tick);
    inputQueue.stepNow(tick);
    turns[0]?.();
    expect(rounds).toEqual([]);
  });

  it("steps another member's batch after its read, unless proposals wait for the end of the turn", () => {
    const turns: { run: () => void; after: string | undefined }[] = [];
    const inputQueue = new InputQueue({ turn: (run, after) => void turns.push({ run, after }) });
    inputQueue.open(() => false);
    inputQueue.pushAll([tick], "read");
    turns[0]?.run();
    inputQueue.push(proposal);
    inputQueue.pushAll([tick], "read");
    expect(turns.map(({ after }) => after)).toEqual(["read", undefined]);
  });
});
