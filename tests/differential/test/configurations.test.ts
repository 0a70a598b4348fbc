import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ruleFor, rules } from "../src/configurations/listed.js";
import { callersMax, defaults, describe, missingValues, sample } from "../src/configurations/sample.js";

const samplesOf = (callers: number) => Array.from({ length: defaults.setups }, (_, index) => sample(1, index, callers));

it("draws every value of every dimension in the default run", () => {
  const samples = samplesOf(defaults.callers);
  expect(missingValues(samples)).toEqual([]);
  expect(missingValues(samples.slice(0, 1))).not.toEqual([]);
});

it("counts no caller of a setup twice", () => {
  for (const { callers } of samplesOf(callersMax)) expect(new Set(callers.map(describe)).size).toBe(callersMax);
});

it.each(rules)("excuses only what is documented: $listedAs", ({ listedAs }) => {
  expect(readFileSync(new URL("../../compat/differences.md", import.meta.url), "utf8")).toContain(listedAs);
});

it("does not excuse serving a caller whom etcd refuses", () => {
  const setup = { ...sample(1, 0, 1).setup, clientTls: "cert-auth" } as const;
  const name = "certificate=nameless credential=none authentication=on protocol=grpc: list alarms";
  const [served, refused] = ['{"header"} | end: gRPC 0', "end: gRPC 3 etcdserver: user name is empty"];
  expect(ruleFor({ name, etcd: served, quorate: refused }, setup)).toBeDefined();
  expect(ruleFor({ name, etcd: refused, quorate: served }, setup)).toBeUndefined();
});
