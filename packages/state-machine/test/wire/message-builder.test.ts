import { LeaseKeepAliveResponse } from "@quorate/proto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MessageBuilder } from "../../src/wire/message-builder.js";

describe("MessageBuilder", () => {
  it("encodes 64-bit numbers as the protobuf codec does", async () => {
    const edges = Array.from({ length: 64 }, (_, bit) => 1n << BigInt(bit)).flatMap((one) => [one - 1n, one, -one]);
    const check = (value: bigint): void => {
      const ID = BigInt.asIntN(64, value);
      const expected = LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID }));
      expect([...new MessageBuilder().int64(2, value).take()]).toEqual([...expected]);
    };
    for (const value of edges) check(value);
    await fc.assert(fc.property(fc.bigInt(-(2n ** 63n), 2n ** 64n - 1n), check));
  });

  it("keeps the bytes of builders that grow at the same time apart", () => {
    const builders = [new MessageBuilder(), new MessageBuilder()];
    for (let step = 0; step < 400; step++) {
      for (const [i, builder] of builders.entries()) builder.raw(new Uint8Array(50).fill(i + 1));
    }
    const messages = builders.map((builder) => builder.take());
    for (const builder of builders) builder.raw(new Uint8Array(50));
    expect(messages).toEqual([new Uint8Array(20_000).fill(1), new Uint8Array(20_000).fill(2)]);
  });
});
