import { expect, it } from "vitest";
import { percentOf } from "../src/screens/cluster/percent.js";

it.each([
  [37_000, 0],
  [5_000_000, 0.2],
  [1_999_999_999, 99.9],
  [2_000_000_000, 100],
])("shows %d bytes of a 2 GB quota as %d percent", (bytes, percent) => {
  expect(percentOf(bytes, 2_000_000_000)).toBe(percent);
});
