import { expect, it } from "vitest";
import { commonCapabilities, decodeCapabilities, encodeCapabilities } from "../../src/peers/capability-header.js";
import { introduce, startPeer, until, untilLinked } from "./support.js";

it("forgets the capabilities of a peer with its connections, and learns that its next process has none", async () => {
  const one = await startPeer(1, { receiver: { capabilities: ["a"] } });
  const two = await startPeer(2, { receiver: { capabilities: ["a", "b-2"] } });
  const declared = () => one.network.status(two.id)?.capabilities;
  introduce(one, two);
  await untilLinked(one, two);
  expect(declared()).toEqual(["a", "b-2"]);

  await two.stop();
  await until(() => declared() === undefined);

  const rolledBack = await startPeer(2, { port: two.port });
  introduce(one, rolledBack);
  await Promise.all([untilLinked(one, rolledBack), untilLinked(rolledBack, one)]);
  expect(declared()).toEqual([]);
});

it("counts only what the streams of an old and a new process have in common", () => {
  expect(commonCapabilities([["a", "b"], ["b"]])).toEqual(["b"]);
  expect(commonCapabilities([["a"], []])).toEqual([]);
  expect(commonCapabilities([undefined, ["a"]])).toEqual(["a"]);
  expect(commonCapabilities([undefined, undefined])).toBeUndefined();
});

it("drops malformed names, and those beyond the limit", () => {
  const names = ["a".repeat(32), "a".repeat(33), "", "A", "a b", "ä", "b"];
  expect(decodeCapabilities(names.join())).toEqual([names[0], "b"]);
  expect(encodeCapabilities(names)).toBe(`${names[0]},b`);
  const many = Array.from({ length: 65 }, (_, at) => `n${at}`);
  expect(decodeCapabilities(many.join())).toEqual(many.slice(0, 64));
  expect(encodeCapabilities(many)).toBe(many.slice(0, 64).join());
  expect([encodeCapabilities([]), decodeCapabilities(undefined)]).toEqual([undefined, []]);
});
