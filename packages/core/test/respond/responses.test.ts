import { RangeResponse } from "@quorate/proto";
import { type ResponseWriter, writeRange } from "@quorate/state-machine";
import { describe, expect, it, vi } from "vitest";
import type { ResponseBounds } from "../../src/contract/core-options.js";
import { respond } from "../../src/respond/responses.js";
import { Flows } from "../../src/schedule/flows.js";
import { buildResponses, everything, nothingHeld } from "../support/response-rig.js";

/** The store has 100 KB. With the default `rangeBytes`, a response with all of it needs two passes. */
function build(bounds: Partial<ResponseBounds> = { rangeBytes: 20_000 }) {
  const rig = buildResponses(bounds);
  const { mvcc, memory, clock } = rig;
  const values = rig.fill(100);
  const account = { flow: new Flows().internal, request: undefined };
  /** Begins a response with all keys. @returns a spy that is called for each pass. */
  const begin = (serial: number, { isApplied = false, operations = 0 } = {}) => {
    const snapshot = mvcc.openSnapshot({ memory: memory.forReads });
    const write = vi.fn((out: ResponseWriter) => writeRange(out, snapshot, { range: everything }, undefined));
    respond(rig.responses, { serial, account, isApplied, body: { snapshot, write, operations } });
    return write;
  };
  const measured = (serial: number) => clock.runUntil(() => rig.received(serial).announcedBytes !== undefined);
  const expectWhole = async (serial: number): Promise<void> => {
    const { messages, announcedBytes, outcome } = await rig.readToEnd(serial);
    const bytes = Buffer.concat(messages);
    expect([outcome, bytes.length]).toEqual(["done", announcedBytes]);
    expect(RangeResponse.decode(bytes).kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(values);
  };
  /** Does what the store does when a slow client delays a compaction. */
  const press = (pressure: "spill" | "end"): void => {
    for (const fileUse of mvcc.owner.fileUses) fileUse.applyPressure?.(pressure);
  };
  const spill = async (): Promise<void> => {
    press("spill");
    await rig.until(() => !rig.held().fileUses.includes("reader"));
  };
  return { ...rig, begin, measured, expectWhole, press, spill };
}

describe("a large response", () => {
  it("has the same bytes from one pass and from two, although the keys change between the passes", async () => {
    const results = [];
    for (const { begin, measured, held, fill, expectWhole, received } of [build({}), build()]) {
      const write = begin(1);
      await measured(1);
      const { bytes, fileUses } = held();
      fill(120, "new");
      await expectWhole(1);
      expect(held()).toEqual(nothingHeld);
      results.push({ passes: write.mock.calls.length, bytes, fileUses, sent: Buffer.concat(received(1).messages) });
    }
    const sent = results[0]?.sent as Buffer;
    expect(results).toEqual([
      { passes: 1, bytes: sent.length, fileUses: [], sent },
      { passes: 2, bytes: 0, fileUses: ["reader"], sent },
    ]);
  });

  it.each([
    ["in its first pass", {}, 0],
    ["while it is sent from memory", {}, 1],
    ["in its second pass", undefined, 1],
  ])("releases its memory and snapshot when it is cancelled %s", async (_, bounds, chunks) => {
    const { begin, measured, pull, held, requests, clock, received } = build(bounds);
    begin(1);
    if (chunks > 0) await measured(1).then(() => pull(1));
    expect(held()).not.toEqual(nothingHeld);
    requests.pull(1);
    requests.cancel(1);
    await clock.advance(100);
    expect([held(), received(1).messages.length]).toEqual([nothingHeld, chunks]);
  });

  it("sends a chunk only when the client asks for it and memory is not full", async () => {
    const { begin, measured, requests, gauge, clock, received } = build();
    begin(1);
    await measured(1);
    await clock.advance(100);
    gauge.unsentBytes = Number.POSITIVE_INFINITY;
    requests.pull(1);
    await clock.advance(500);
    expect(received(1).messages).toHaveLength(0);
    gauge.unsentBytes = 0;
    await clock.advance(100);
    expect(received(1).messages).toHaveLength(1);
  });

  it("is rejected when memory stays critical, unless its request has changed the store", async () => {
    const { begin, measured, requests, gauge, clock, received, expectWhole } = build();
    begin(1);
    begin(2, { isApplied: true });
    await measured(1).then(() => measured(2));
    Object.assign(gauge, { pressure: "critical", unsentBytes: Number.POSITIVE_INFINITY });
    for (const serial of [1, 2]) requests.pull(serial);
    await clock.advance(7000);
    expect([received(1).outcome, received(2).outcome]).toEqual(["server/too-many-requests", undefined]);
    gauge.unsentBytes = 0;
    await expectWhole(2);
  });

  it("is reported as lost at a stop, and not as rejected, if its request has changed the store", async () => {
    const { begin, pacer, received, held } = build();
    begin(1);
    begin(2, { isApplied: true });
    pacer.stop();
    expect([received(1).outcome, received(2).outcome]).toEqual(["server/stopped", "server/response-lost"]);
    expect(held()).toEqual(nothingHeld);
  });

  it("waits for one of four slots if it is costly, and takes that of a stalled client, who resumes later", async () => {
    const { begin, measured, pull, clock, received, expectWhole, held } = build();
    for (const serial of [1, 2, 3, 4]) {
      begin(serial, { operations: 2000 });
      await measured(serial).then(() => pull(serial));
    }
    const fifth = begin(5, { operations: 2000 });
    await clock.advance(100);
    expect(fifth).not.toHaveBeenCalled();
    await clock.advance(1000);
    expect(received(5).announcedBytes).toBeDefined();
    for (const serial of [5, 1, 2, 3, 4]) await expectWhole(serial);
    expect(held()).toEqual(nothingHeld);
  });
});

describe("a response whose slow client delays a compaction", () => {
  async function buildStalled() {
    const rig = build();
    rig.begin(1);
    await rig.measured(1);
    await rig.pull(1);
    return rig;
  }

  it.each(["read to its end", "cancelled"])("moves to a spill file, which is released when it is %s", async (end) => {
    const { spill, held, expectWhole, requests } = await buildStalled();
    await spill();
    expect(held()).toEqual({ ...nothingHeld, fileUses: ["spill"] });
    if (end === "cancelled") requests.cancel(1);
    else await expectWhole(1);
    await expect.poll(held).toEqual(nothingHeld);
  });

  it("fails instead of sending bytes that have changed in the spill file", async () => {
    const { spill, mvcc, readToEnd } = await buildStalled();
    const write = mvcc.files.write.bind(mvcc.files);
    vi.spyOn(mvcc.files, "write").mockImplementationOnce((file, parts, position) =>
      write(file, [Buffer.concat(parts).reverse()], position),
    );
    await spill();
    expect(await readToEnd(1)).toMatchObject({ outcome: "mvcc/io", messages: { length: 1 } });
  });

  it("continues without space for a spill file, and fails only when the compaction waits no longer", async () => {
    const { press, mvcc, clock, received, held } = await buildStalled();
    vi.spyOn(mvcc.owner, "acquire").mockRejectedValue(new Error("no space"));
    press("spill");
    await clock.advance(1);
    press("spill");
    expect(received(1).outcome).toBeUndefined();
    press("end");
    expect([received(1).outcome, held()]).toEqual(["mvcc/compacted", nothingHeld]);
  });
});
