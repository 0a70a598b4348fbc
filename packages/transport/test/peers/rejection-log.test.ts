import { expect, it } from "vitest";
import { logRejectedByPeer, rejecterLogMessages } from "../../src/peers/rejection-log.js";
import { buildRecorder } from "../support/recorder.js";

const ignored = "warn: request sent was ignored by remote peer";
const fields = { "local-member-id": "1", "local-member-cluster-id": "c1", "remote-peer-id": "2" };

// Programs that run a member wait for these lines.
it.each([
  ["malformed", [[`${ignored} due to malformed headers`, fields]]],
  ["member", [[`${ignored} due to member ID mismatch`, fields]]],
  ["removed", [[`${ignored} because this member was removed`, fields]]],
  ["origin", [[`${ignored} because its data differs; its log names the cause and the next step`, fields]]],
  [
    "version",
    [
      [`${ignored} due to server version incompatibility`, { ...fields, error: "incompatible version" }],
      ["error: request sent was ignored by peer", fields],
    ],
  ],
  [
    "cluster",
    [
      [`${ignored} due to cluster ID mismatch`, { ...fields, error: "cluster ID mismatch" }],
      ["error: request sent was ignored due to cluster ID mismatch", fields],
    ],
  ],
] as const)("a member that is refused for '%s' logs why", (rejection, expected) => {
  const { ports, lines } = buildRecorder();
  logRejectedByPeer(ports.logger, rejection, { self: "1", cluster: "c1", peer: "2", peerCluster: undefined });
  expect(lines).toEqual(expected);
});

it("a member that refuses a removed one, or one with other data, logs why", () => {
  expect(rejecterLogMessages).toMatchObject({
    removed: ["rejected stream from remote peer because it was removed", "rejected Raft message from removed member"],
    origin: ["rejected stream from remote peer because its data differs"],
  });
});
