import { expect, it } from "vitest";
import { isNoSpace } from "../src/no-space.js";

it.each([
  [{ code: "ENOSPC", errno: -28 }, true],
  [{ code: "EDQUOT" }, true],
  [{ code: "UNKNOWN", errno: -122 }, true],
  [{ code: "Unknown system error -122", errno: -122 }, true],
  [{ code: "UNKNOWN", errno: -116 }, false],
  [{ code: "EIO", errno: -5 }, false],
  [undefined, false],
])("isNoSpace(%j) is %s", (error, expected) => {
  expect(isNoSpace(error)).toBe(expected);
});
