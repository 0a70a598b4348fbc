import { expect, it } from "vitest";
import { byName } from "../src/member/member-order.js";

it("orders members by name and number, and those without a name last", () => {
  const members = [{ name: "m10" }, {}, { name: "m2" }, { name: "a" }];
  expect(members.toSorted(byName)).toEqual([{ name: "a" }, { name: "m2" }, { name: "m10" }, {}]);
});
