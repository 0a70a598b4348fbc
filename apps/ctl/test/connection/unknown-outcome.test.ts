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

it("tells a member's timeout from the command's", async () => {
  const unanswered = { status: 4, message: "context deadline exceeded", wasSent: true };
  const { stderr, log } = await runFake(["put", "k", "v", "--command-timeout=60s"], { unanswered });
  expect(stderr).toBe(
    "Error: rpc error: code = DeadlineExceeded desc = the member timed out before the call's deadline: context deadline exceeded\n",
  );
  expect(log.map((line) => line.outcome)).toEqual(["unknown"]);
});

it.each(["backup now", "scrub", "defrag", "compaction 5"])(
  "sends %s once if its connection is lost",
  async (command) => {
    const unanswered = { status: 14, message: "the connection was lost", wasSent: true };
    const { exitCode, requests, log } = await runFake(command.split(" "), { unanswered });
    expect([exitCode, requests.length, log.map((line) => line.outcome)]).toEqual([1, 1, ["unknown"]]);
  },
);
