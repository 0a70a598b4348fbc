import { expect, it } from "vitest";
import { runFake } from "../fake-process-io.js";
import { hastyClock } from "../hasty-clock.js";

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

it("ends with etcdctl's error after a member's timeout, and logs whose timeout it was", async () => {
  const unanswered = { status: 4, message: "context deadline exceeded", wasSent: true };
  const { stderr, log } = await runFake(["put", "k", "v", "--command-timeout=60s"], { unanswered });
  expect(stderr).toBe("Error: context deadline exceeded\n");
  expect(log[0]?.error).toBe(
    "rpc error: code = DeadlineExceeded desc = the member timed out before the call's deadline: context deadline exceeded",
  );
  expect(log.map((line) => line.outcome)).toEqual(["unknown"]);
});

it.each(["backup now", "scrub", "defrag", "compaction 5", "role add r", "member remove 1", "auth enable", "put k v"])(
  "sends %s once if its connection is lost, and says that it may have been applied",
  async (command) => {
    const unanswered = { status: 14, message: "the connection was lost", wasSent: true };
    const { exitCode, requests, log, stdout, stderr } = await runFake(command.split(" "), { unanswered });
    expect([exitCode, requests.length, log.map((line) => line.outcome)]).toEqual([1, 1, ["unknown"]]);
    expect(stdout + stderr).toContain("desc = the connection was lost; the request may have been applied");
  },
);

it.each([
  ["role add r", false],
  ["role list", true],
])("does not say that %s may have been applied (sent: %s)", async (command, wasSent) => {
  const unanswered = { status: 14, message: "the connection was lost", wasSent };
  const { stderr } = await runFake(command.split(" "), { unanswered, clock: hastyClock() });
  expect(stderr).toMatch(/^Error: no member has answered within 10s: .*the connection was lost\n$/);
});

it("says that a write to a silent member may have been applied", async () => {
  const { stderr } = await runFake(["role", "add", "r"], { unanswered: "silent", clock: hastyClock() });
  expect(stderr).toContain("127.0.0.1:2379 is silent; the request may have been applied");
});

it("says that the end of a migration may have been applied", async () => {
  const responses = {
    "/quoratepb.Migration/Status": () => new Uint8Array(0),
    "/quoratepb.Migration/Finish": () => ({ status: 14, message: "the connection was lost", wasSent: true }),
  };
  const { stderr } = await runFake(["migration", "finish"], { answers: responses });
  expect(stderr).toContain("the connection was lost; the request may have been applied");
});
