import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LogIndex, RealClock, type Revision, silentLogger, silentMeter, type Term } from "@quorate/common";
import { anonymousCaller, type FromCore, type ToCore } from "@quorate/core/contract";
import { type Mvcc, openMvcc, type RangeQuery } from "@quorate/mvcc";
import { RangeResponse } from "@quorate/proto";
import { SimulatedClock } from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { LocalReads } from "../../../src/serving/threads/local-reads.js";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const keyQuery = (key: string): RangeQuery => ({ range: { kind: "key", key: bytes(key) } });
const spanQuery = (start: string): RangeQuery => ({ range: { kind: "span", start: bytes(start), end: undefined } });

/** Own reads before a store, with a core that is only asked when the test says so. */
class Rig {
  readonly directory = mkdtempSync(join(tmpdir(), "quorate-own-reads-"));
  readonly clock = new SimulatedClock();
  readonly mvcc: Mvcc = openMvcc(
    { path: join(this.directory, "db"), storeThread: false },
    {
      clock: new RealClock(),
      logger: silentLogger,
      meter: silentMeter,
      fatal: (error) => {
        throw error;
      },
    },
  );
  /** What the core was asked and has not answered. */
  asked: ToCore[] = [];
  readonly answers = new Map<number, string>();
  readonly warnings: string[] = [];
  traced: number | undefined;
  needsCallers = false;
  hasMemory = true;
  isWoken = false;
  #serial = 0;
  readonly reads = new LocalReads(this.mvcc.replicaLocation, {
    clock: this.clock,
    logger: { ...silentLogger, warn: (message: string) => this.warnings.push(message) },
    ids: { next: () => ++this.#serial },
    sendToCore: (message) => this.asked.push(message),
    scheduleFlush: () => {
      this.isWoken = true;
    },
    respond: (message) => this.#note(message),
    isAuthDisabled: () => !this.needsCallers,
    isTraced: (serial) => serial === this.traced,
    hasMemory: () => this.hasMemory,
    rangeServed: () => {},
    recordLoad: () => {},
  });

  put(key: string, value: string): void {
    const entry = { index: (this.mvcc.applied.index + 1) as LogIndex, term: 1 as Term };
    const transaction = this.mvcc.begin(entry);
    transaction.put({ key: bytes(key), value: bytes(value), lease: undefined });
    transaction.commit();
  }

  /** A client reads. @returns the number of the question. */
  range(query: RangeQuery, { serializable = false } = {}): number {
    const serial = ++this.#serial;
    const range = { kind: "range", serial, caller: anonymousCaller, query, serializable, trace: undefined } as const;
    if (!this.reads.intercept(range)) this.asked.push(range);
    return serial;
  }

  /** Ends a turn. @returns the kinds of what the core is asked. */
  turn(): string[] {
    this.isWoken = false;
    this.reads.flush();
    return this.asked.map(({ kind }) => kind);
  }

  /** Answers a question for news. */
  tell(): void {
    const at = this.asked.findIndex(({ kind }) => kind === "replica-changes");
    const [request] = this.asked.splice(at, 1) as [Extract<ToCore, { kind: "replica-changes" }>];
    const header = bytes("");
    const news = Buffer.concat([Uint8Array.of(header.length), header, ...this.mvcc.news(request.replicaState)]);
    expect(this.reads.receive({ kind: "reply", serial: request.serial, parts: [news] })).toBe(true);
  }

  /** Reads until the mirror is there and answers everything. */
  warm(): void {
    for (let round = 0; round < 100; round++) {
      const serials = Array.from({ length: 100 }, () => this.range(keyQuery("a")));
      this.turn();
      if (this.asked.some(({ kind }) => kind === "replica-changes")) this.tell();
      this.asked = [];
      if (serials.every((serial) => this.answers.has(serial))) return;
    }
    throw new Error("the mirror never answers");
  }

  #note(message: FromCore): void {
    if (message.kind !== "reply") throw new Error(`${message.kind} is no answer to a range`);
    const { kvs, count } = RangeResponse.decode(Buffer.concat(message.parts));
    this.answers.set(message.serial, `${count}: ${kvs.map(({ value }) => Buffer.from(value).toString()).join()}`);
  }
}

let rig: Rig;
beforeEach(() => {
  rig = new Rig();
  rig.put("a", "1");
});
afterEach(async () => {
  rig.reads.close();
  await rig.mvcc.close();
  rmSync(rig.directory, { recursive: true, force: true });
});

/** Eight reads, which are worth news. */
const manyReads = (): number[] => Array.from({ length: 8 }, () => rig.range(keyQuery("a")));

describe("own reads", () => {
  it("leave a few reads to the core, and many until there have been enough of them", () => {
    rig.range(keyQuery("a"));
    expect(rig.turn()).toEqual(["range"]);
    rig.asked = [];
    manyReads();
    expect(rig.turn()).toEqual(Array.from({ length: 8 }, () => "range"));
  });

  it("answer what came in a turn with one question, and what came later with the next", () => {
    rig.warm();
    const first = manyReads();
    expect(rig.turn()).toEqual(["replica-changes"]);
    const later = manyReads();
    expect(rig.turn()).toEqual(["replica-changes"]);
    rig.put("a", "2");
    rig.tell();
    expect(first.map((serial) => rig.answers.get(serial))).toEqual(first.map(() => "1: 2"));
    expect([later.some((serial) => rig.answers.has(serial)), rig.isWoken]).toEqual([false, true]);
    rig.put("a", "3");
    rig.turn();
    rig.tell();
    expect(rig.answers.get(later[0] as number)).toBe("1: 3");
  });

  it("do not let serializable reads wait for linearizable ones", () => {
    rig.warm();
    manyReads();
    const serial = rig.range(spanQuery("a"), { serializable: true });
    expect(rig.turn()).toEqual(["replica-changes", "replica-changes"]);
    rig.asked = rig.asked.filter((message) => message.kind === "replica-changes" && message.serializable);
    rig.tell();
    expect([rig.answers.get(serial), rig.answers.size]).toEqual(["1: 1", rig.reads.servedCount]);
  });

  it("leave to the core what is too large, or of a revision that is not here", () => {
    for (let i = 0; i < 50; i++) rig.put(`large/${i}`, "x".repeat(100_000));
    rig.warm();
    const serials = [rig.range(spanQuery("large/")), rig.range({ ...keyQuery("a"), revision: 99 as Revision })];
    const small = rig.range({ ...spanQuery("large/"), limit: 3 });
    rig.turn();
    rig.tell();
    expect(rig.asked.map((message) => "serial" in message && message.serial)).toEqual(serials);
    expect(rig.answers.get(small)).toMatch(/^50: x/);
  });

  it("leave to the core what a client wants to have traced", () => {
    rig.warm();
    const before = rig.range(keyQuery("a"));
    rig.traced = before + 1;
    rig.range(keyQuery("a"));
    expect(rig.asked).toMatchObject([{ kind: "range", serial: rig.traced }]);
  });

  it("leave all to the core while clients need rights", () => {
    rig.warm();
    rig.needsCallers = true;
    manyReads();
    expect(rig.turn()).not.toContain("replica-changes");
  });

  it("hand all to the core when it refuses to tell news, as while rights come into force", () => {
    rig.warm();
    const serials = manyReads();
    rig.turn();
    const [request] = rig.asked.splice(0) as [Extract<ToCore, { kind: "replica-changes" }>];
    rig.reads.receive({ kind: "fail", serial: request.serial, fault: { code: "auth/permission-denied" } });
    expect(rig.asked.map((message) => "serial" in message && message.serial)).toEqual(serials);
  });

  it("forget a read whose client has gone, and have the core say why one has waited too long", () => {
    rig.warm();
    const [gone, late, served] = manyReads() as [number, number, number];
    rig.turn();
    expect(rig.reads.intercept({ kind: "cancel", serial: gone })).toBe(true);
    expect(rig.reads.intercept({ kind: "give-up", serial: late, waitedMs: 7000 })).toBe(false);
    expect(rig.asked.at(-1)).toMatchObject({ kind: "range", serial: late });
    rig.tell();
    expect([gone, late, served].map((serial) => rig.answers.has(serial))).toEqual([false, false, true]);
    expect(rig.reads.intercept({ kind: "cancel", serial: served })).toBe(false);
  });

  it("let go of the mirror when little is read", async () => {
    rig.warm();
    await rig.clock.advance(30_000);
    manyReads();
    expect(rig.turn()[0]).toBe("range");
  });

  it("leave all reads to the core for a minute when the file cannot be read", () => {
    rig.warm();
    rig.reads.close();
    rmSync(rig.directory, { recursive: true });
    const serials = manyReads();
    rig.turn();
    rig.tell();
    expect(rig.asked.map((message) => "serial" in message && message.serial)).toEqual(serials);
    expect(rig.warnings.length).toBe(1);
    manyReads();
    expect(rig.turn()).not.toContain("replica-changes");
  });
});

describe("a flood of ranges", () => {
  const passedOn = (): number => {
    for (let i = 0; i < 20; i++) rig.range(spanQuery("a"));
    rig.turn();
    rig.tell();
    return rig.asked.splice(0).length;
  };

  it("goes to the core beyond the bytes of one batch", () => {
    rig.warm();
    expect(passedOn()).toBe(0);
    rig.put("b", randomBytes(500_000).toString("hex"));
    expect(passedOn()).toBe(15);
  });

  it("goes to the core beyond the time of one batch", () => {
    rig.warm();
    let nowMs = rig.clock.monotonicMs();
    vi.spyOn(rig.clock, "monotonicMs").mockImplementation(() => nowMs++);
    expect(passedOn()).toBeGreaterThanOrEqual(16);
  });

  it("goes to the core while the thread's responses are unsent", () => {
    rig.warm();
    rig.hasMemory = false;
    expect(passedOn()).toBe(20);
  });
});
