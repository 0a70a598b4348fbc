import { expect, it } from "vitest";
import { type LogFields, silentLogger } from "../src/index.js";
import { RejectionLog } from "../src/rejection-log.js";

it("a RejectionLog tells the first refusal at once, and those of the next ten seconds together", () => {
  const lines: unknown[] = [];
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, wallMs: () => 0, after: () => ({ cancel: () => {} }) };
  const warn = (message: string, fields?: LogFields): void => void lines.push([nowMs, message, fields]);
  const log = new RejectionLog("refused guests", { clock, logger: { ...silentLogger, warn } });
  for (; nowMs <= 20_000; nowMs += 100) log.add("no room");
  const line = (ms: number, refused: number): unknown => [ms, "refused guests", { error: "no room", refused }];
  expect(lines).toEqual([line(0, 1), line(10_000, 100), line(20_000, 100)]);
});
