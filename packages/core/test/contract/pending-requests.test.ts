import { describe, expect, it } from "vitest";
import type { FromCore } from "../../src/contract/core-link.js";
import { PendingRequests } from "../../src/contract/pending-requests.js";

function buildRequests() {
  const sent: FromCore[] = [];
  const asked: string[] = [];
  const requests = new PendingRequests((message) => sent.push(message));
  const owner = (name: string) => ({
    cancel: (serial: number) => void asked.push(`${name} cancel ${serial}`),
    pull: (serial: number) => void asked.push(`${name} pull ${serial}`),
    timeOut: (serial: number, waitedMs: number) => void asked.push(`${name} give up ${serial} after ${waitedMs}`),
  });
  return { requests, sent, asked, owner };
}

describe("PendingRequests", () => {
  it("passes timeouts and pulls to a request's latest owner until the response is sent", () => {
    const { requests, sent, asked, owner } = buildRequests();
    requests.register(1, owner("gate"));
    requests.register(1, owner("ranges"));
    requests.timeOut(1, 7000);
    requests.pull(1);
    requests.respond(1, []);
    requests.pull(1);
    requests.cancel(1);
    expect(asked).toEqual(["ranges give up 1 after 7000", "ranges pull 1"]);
    expect(sent).toEqual([{ kind: "reply", serial: 1, parts: [] }]);
  });

  it("keeps a streamed request registered until its last message", () => {
    const { requests, asked, owner } = buildRequests();
    requests.register(1, owner("streams"));
    requests.respondStreamMessage(1, [], { isLast: false });
    requests.pull(1);
    requests.respondStreamMessage(1, [], { isLast: true });
    requests.pull(1);
    expect(asked).toEqual(["streams pull 1"]);
  });

  it("cancels once", () => {
    const { requests, asked, owner } = buildRequests();
    requests.register(1, owner("streams"));
    requests.cancel(1);
    requests.cancel(1);
    expect(asked).toEqual(["streams cancel 1"]);
  });

  it("fails a request that times out if its owner has no timeout handler", () => {
    const { requests, sent } = buildRequests();
    requests.register(1, {});
    expect([requests.timeOut(1, 7000), requests.timeOut(1, 7000)]).toEqual([true, false]);
    expect(sent).toEqual([{ kind: "fail", serial: 1, fault: { code: "server/timed-out" } }]);
  });
});
