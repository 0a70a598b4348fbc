import { expect, expectTypeOf, it } from "vitest";
import type { Machine } from "../src/index.js";

const stateless = { snapshot: () => null, restore() {} };

it("apply can be called without an index, as in version 0.2", () => {
  const machine: Machine<number, number, null> = { ...stateless, apply: (command) => command + 1 };
  expectTypeOf(machine.apply).toExtend<(command: number) => number>();
  expect(machine.apply(1)).toBe(2);
});

it("an implementation of apply gets the index as a number", () => {
  const inferred: Machine<string, number, null> = { ...stateless, apply: (_, index) => index };
  const declared: Machine<string, number, null> = { ...stateless, apply: (_: string, index: number) => index };
  expect([inferred.apply("", 7), declared.apply("", 8)]).toEqual([7, 8]);
});
