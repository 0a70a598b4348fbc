import { describe, expect, it } from "vitest";
import { BufferPool, Output, type Wire } from "../../src/http2/output.js";

/** A wire that says later what was written. `taken` tells whether the system has it at once. */
function buildWire(taken: boolean) {
  const seen: { memory: ArrayBufferLike; first: number }[] = [];
  const written: (() => void)[] = [];
  let backlog = 0;
  const wire: Wire = {
    write(bytes, done) {
      seen.push({ memory: bytes.buffer, first: bytes[0] as number });
      written.push(done);
      if (!taken) backlog += bytes.length;
    },
    get backlog() {
      return backlog;
    },
    pause() {},
    resume() {},
    end() {},
    destroy() {},
  };
  return { wire, seen, written };
}

function writeSome(output: Output): void {
  for (let i = 0; i < 50; i++) {
    const at = output.reserve(60_000);
    output.buffer.fill(i, at, at + 60_000);
    output.flush();
  }
}

describe("Output", () => {
  it("uses a buffer again as soon as the system has taken its bytes", () => {
    const { wire, seen, written } = buildWire(true);
    let calls = 0;
    const output = new Output(wire, new BufferPool(), () => calls++);
    writeSome(output);
    expect(seen.map(({ first }) => first)).toEqual(Array.from({ length: 50 }, (_, i) => i));
    expect(new Set(seen.map(({ memory }) => memory)).size).toBe(1);
    for (const done of written) done();
    expect(calls).toBe(50);
    writeSome(output);
    expect(new Set(seen.map(({ memory }) => memory)).size).toBe(1);
  });

  it("leaves a buffer alone while its bytes wait", () => {
    const { wire, seen, written } = buildWire(false);
    const output = new Output(wire, new BufferPool(), () => {});
    writeSome(output);
    expect(new Set(seen.map(({ memory }) => memory)).size).toBe(50);
    for (const done of written) done();
    writeSome(output);
    expect(new Set(seen.map(({ memory }) => memory)).size).toBeLessThan(100);
  });

  it("keeps no whole buffer for each short write behind a full socket", () => {
    const { wire, seen } = buildWire(false);
    const output = new Output(wire, new BufferPool(), () => {});
    for (let i = 0; i < 50; i++) {
      const at = output.reserve(100);
      output.buffer.fill(i, at, at + 100);
      output.flush();
    }
    const copies = seen.slice(1).map(({ memory }) => Buffer.from(memory));
    expect(copies).toEqual(Array.from({ length: 49 }, (_, i) => Buffer.alloc(100, i + 1)));
  });

  it.each([
    { taken: 0, rest: [1] },
    { taken: 2, rest: [3] },
    { taken: 3, rest: [] },
  ])("leaves the wire what follows the $taken bytes that the system took at once", ({ taken, rest }) => {
    const { wire, seen } = buildWire(false);
    wire.writeAtOnce = () => taken;
    const output = new Output(wire, new BufferPool(), () => {});
    const at = output.reserve(3);
    output.buffer.set([1, 2, 3], at);
    output.flushWithoutCallback();
    expect(seen.map(({ first }) => first)).toEqual(rest);
    expect([output.backlog, output.total]).toEqual([3 - taken, 3]);
  });
});

it("takes little memory for a short message to each of many connections, and grows without a write", () => {
  const pool = new BufferPool(2);
  const { wire, seen } = buildWire(false);
  const outputs = Array.from({ length: 100 }, () => new Output(wire, pool, () => {}));
  for (const output of outputs) output.numberFrame(8, 1, 12_345);
  expect(outputs.filter(({ buffer }) => buffer.length > 256)).toHaveLength(2);
  const last = outputs[99] as Output;
  expect([last.reserve(1000), last.reserve(60_000)]).toEqual([13, 1013]);
  expect([last.buffer.readUInt32BE(9), last.buffer.length >= last.used, seen]).toEqual([12_345, true, []]);
});
