import { type Clock, type LogIndex, silentLogger, type Term } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { ReadIndexQueue, type WaitingRead } from "../../src/lead/read-index-queue.js";

class ManualClock implements Clock {
  #now = 0;
  #timers: { at: number; run: () => void; isCancelled: boolean }[] = [];
  monotonicMs(): number {
    return this.#now;
  }
  wallMs(): number {
    return this.#now;
  }
  after(delayMs: number, run: () => void): { cancel(): void } {
    const timer = { at: this.#now + delayMs, run, isCancelled: false };
    this.#timers.push(timer);
    return {
      cancel: () => {
        timer.isCancelled = true;
      },
    };
  }
  advance(ms: number): void {
    this.#now += ms;
    const due = this.#timers.filter((timer) => timer.at <= this.#now);
    this.#timers = this.#timers.filter((timer) => timer.at > this.#now);
    for (const timer of due) if (!timer.isCancelled) timer.run();
  }
}

const index = (value: number): LogIndex => value as LogIndex;

/** A gate, the questions that it asked, and what became of each read: its name when it was served, else the fault. */
function buildGate(seed = 1) {
  const clock = new ManualClock();
  const asked: Uint8Array[] = [];
  const ended: string[] = [];
  const counted: string[] = [];
  const progress = { applied: { index: index(0), term: 1 as Term } };
  const raft: { singleVoterReadIndex: LogIndex | undefined } = { singleVoterReadIndex: undefined };
  const warned: string[] = [];
  let endTurn = (): void => {};
  const gate = new ReadIndexQueue(
    {
      raft,
      inputQueue: { stepNow: (input) => void (input?.kind === "read-index" && asked.push(input.context)) },
      progress,
    },
    {
      clock,
      random: new SimulatedRandom(seed),
      logger: { ...silentLogger, warn: (message) => void warned.push(message) },
      turn: (run) => {
        endTurn = run;
      },
      observe: {
        readIndexSlow: () => void counted.push("slow"),
        readIndexFailed: () => void counted.push("failed"),
      },
    },
  );
  const read = (name: string): WaitingRead => ({
    serve: () => void ended.push(name),
    reject: ({ code }) => void ended.push(`${name} ${code}`),
  });
  /** Lets reads come in one turn. */
  const turn = (...reads: readonly (WaitingRead | string)[]): void => {
    for (const one of reads) gate.wait(typeof one === "string" ? read(one) : one);
    endTurn();
  };
  const apply = (upTo: number): void => {
    progress.applied = { index: index(upTo), term: 1 as Term };
    gate.applied();
  };
  const allow = (request: number, upTo: number): void =>
    gate.handleReadState({ context: asked[request] as Uint8Array, index: index(upTo) });
  return { gate, raft, clock, asked, ended, counted, warned, read, turn, apply, allow };
}

describe("ReadIndexQueue", () => {
  it("requests one ReadIndex for all reads of an event loop iteration", () => {
    const { gate, asked, turn } = buildGate();
    turn("a", "b", "c");
    expect(asked).toHaveLength(1);
    expect(gate.size).toBe(3);
  });

  it("serves a read at once on a single voter, unless entries are still to be applied", () => {
    const { gate, raft, asked, ended, read, turn, apply, allow } = buildGate();
    apply(7);
    raft.singleVoterReadIndex = index(7);
    gate.wait(read("a"));
    expect([ended, gate.size]).toEqual([["a"], 0]);
    raft.singleVoterReadIndex = index(8);
    turn("b");
    expect([ended, asked.length]).toEqual([["a"], 1]);
    allow(0, 8);
    apply(8);
    expect([ended, gate.size]).toEqual([["a", "b"], 0]);
  });

  it("serves no read before its read index is applied", () => {
    const { gate, ended, turn, apply, allow } = buildGate();
    apply(6);
    turn("a");
    allow(0, 7);
    expect(ended).toEqual([]);
    apply(7);
    expect(ended).toEqual(["a"]);
    expect(gate.size).toBe(0);
  });

  it("does not serve a later batch with an earlier batch's read index", () => {
    const { ended, turn, apply, allow } = buildGate();
    apply(9);
    turn("a");
    turn("b");
    allow(0, 5);
    expect(ended).toEqual(["a"]);
    allow(1, 6);
    expect(ended).toEqual(["a", "b"]);
  });

  it("serves earlier reads, too, when only a later answer arrives", () => {
    const { ended, turn, apply, allow } = buildGate();
    apply(6);
    turn("a");
    turn("b");
    allow(1, 6);
    expect(ended).toEqual(["a", "b"]);
  });

  it("asks again when no answer comes, and stops asking when all are served", () => {
    const { clock, asked, ended, turn, apply, allow } = buildGate();
    apply(1);
    turn("a");
    clock.advance(500);
    clock.advance(500);
    expect(asked).toHaveLength(3);
    allow(2, 1);
    expect(ended).toEqual(["a"]);
    clock.advance(5000);
    expect(asked).toHaveLength(3);
  });

  it("repeats the request if the entries up to a read index never arrive, and uses the later index", () => {
    const { clock, asked, ended, turn, apply, allow } = buildGate();
    apply(3);
    turn("a");
    allow(0, 6); // entries 4 to 6 were lost with that leader
    clock.advance(500);
    expect(asked).toHaveLength(2);
    allow(1, 4);
    expect(ended).toEqual([]);
    apply(4);
    expect(ended).toEqual(["a"]);
  });

  it("logs etcd's warning when a client's read waits for the leader, and not when it waits for apply", () => {
    const { clock, warned, read, turn, allow } = buildGate();
    turn({ ...read("background"), isBackground: true });
    clock.advance(500);
    expect(warned).toEqual([]);
    turn("a");
    clock.advance(500);
    allow(2, 6);
    clock.advance(500);
    expect(warned).toEqual(["waiting for ReadIndex response took too long, retrying"]);
  });

  it("neither repeats a request nor warns while overlapping reads get their responses in time", () => {
    const { clock, asked, warned, turn, allow } = buildGate();
    turn("first");
    for (let request = 0; request < 100; request++) {
      clock.advance(30);
      turn("next");
      allow(asked.length - 2, 0);
    }
    expect([asked.length, warned]).toEqual([101, []]);
    clock.advance(499);
    expect(warned).toEqual([]);
    clock.advance(1);
    expect([asked.length, warned.length]).toEqual([102, 1]);
  });

  it("does not warn of a new request because an earlier read waits for apply", () => {
    const { clock, warned, turn, allow } = buildGate();
    turn("a");
    allow(0, 6);
    clock.advance(490);
    turn("b");
    clock.advance(10);
    expect(warned).toEqual([]);
  });

  it("rejects waiting reads when it stops", () => {
    const { gate, ended, read, turn } = buildGate();
    turn("a");
    gate.wait(read("b"));
    gate.stop();
    expect(ended).toEqual(["a server/stopped", "b server/stopped"]);
    expect(gate.size).toBe(0);
  });

  it("ignores responses to requests from before the member's restart", () => {
    const [earlier, later] = [buildGate(1), buildGate(2)];
    for (const { turn, apply } of [earlier, later]) {
      apply(9);
      turn("a");
    }
    later.gate.handleReadState({ context: earlier.asked[0] as Uint8Array, index: index(3) });
    expect([later.ended, later.counted]).toEqual([[], ["slow"]]);
    later.allow(0, 4);
    expect([later.ended, later.counted]).toEqual([["a"], ["slow"]]);
  });

  it("rejects unconfirmed reads at a leader change, and keeps those that only wait for apply", () => {
    const { gate, ended, counted, read, turn, apply, allow } = buildGate();
    apply(4);
    turn("a");
    turn("b");
    allow(0, 5);
    gate.wait(read("c"));
    gate.leaderChanged();
    expect([ended, counted]).toEqual([["b server/leader-changed"], ["failed"]]);
    apply(5);
    expect(ended).toEqual(["b server/leader-changed", "a"]);
    expect(gate.size).toBe(1);
  });

  it("finds and forgets the reads of a backlog without searching it", () => {
    const { gate, read, turn, allow, ended } = buildGate();
    let looks = 0;
    for (let serial = 0; serial < 2000; serial++) {
      turn({
        ...read(`${serial}`),
        get serial() {
          looks++;
          return serial;
        },
      });
      gate.find(-1);
    }
    for (let serial = 1998; serial > 0; serial--) gate.remove(gate.find(serial) as WaitingRead);
    expect(looks).toBeLessThan(3 * 2000);
    allow(1000, 0);
    expect([ended, gate.size, gate.find(0), gate.find(1999)?.serial]).toEqual([["0"], 1, undefined, 1999]);
  });

  it("forgets a removed read, and stops retrying when none is left", () => {
    const { gate, clock, asked, ended, read, turn, apply, allow } = buildGate();
    apply(1);
    const [b, c] = [read("b"), read("c")];
    turn("a", b);
    expect([gate.remove(b), gate.remove(b)]).toEqual([true, false]);
    allow(0, 1);
    expect(ended).toEqual(["a"]);
    turn(c);
    gate.remove(c);
    clock.advance(5000);
    expect(asked).toHaveLength(2);
  });

  it("waits the full retry interval for a request, although an earlier one has set the timer", () => {
    const { clock, asked, turn, allow } = buildGate();
    turn("a");
    allow(0, 0);
    clock.advance(400);
    turn("b");
    clock.advance(100);
    expect(asked).toHaveLength(2);
    clock.advance(400);
    expect(asked).toHaveLength(3);
  });
});
