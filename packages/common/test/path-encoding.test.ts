import { expect, it } from "vitest";
import { findDirectoryProblem, findPathFlagProblem } from "../src/internal.js";

it.each<[string, unknown]>([
  ["data-dir", "donn\ufffdes"],
  ["cacert", "donn\udce9es"],
  ["log-outputs", ["stderr", "donn\ufffdes"]],
  ["listen-client-urls", [{ scheme: "unix", host: "donn\ufffdes" }]],
])("names --%s if its path is not UTF-8", (name, value) => {
  expect(findPathFlagProblem([[name, value]])).toContain(`--${name}: the path donn\ufffdes is not valid UTF-8`);
});

it("accepts paths in any script, and other bytes in flags that take no path", () => {
  const flags = { "data-dir": "données/数据/🗄", prefix: "donn\udce9es", "from-key": true, "wal-dir": undefined };
  expect(findPathFlagProblem(Object.entries(flags))).toBeUndefined();
  expect(findDirectoryProblem("données/数据")).toBeUndefined();
});
