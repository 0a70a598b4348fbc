import { expect, it } from "vitest";
import { runFake } from "../fake-world.js";

it.each([
  ["put k v", "the connection was lost", true, "unknown"],
  ["put k v", "etcdserver: request timed out", true, "unknown"],
  ["put k v", "connection refused", false, undefined],
  ["put k v", "there is no connection available", true, undefined],
  ["get k", "the connection was lost", true, undefined],
])("logs the outcome of %s after: %s", async (command, message, wasSent, outcome) => {
  const unanswered = { status: 14, message, wasSent };
  const { log } = await runFake([...command.split(" "), "--command-timeout=50ms"], { unanswered });
  expect(log.map((line) => line.outcome)).toEqual([outcome]);
});
