import { expect, it } from "vitest";
import type { MemberHealth } from "../src/member/health.js";
import { readRedundancy } from "../src/member/metrics-text.js";
import { quorumOf } from "../src/screens/cluster/quorum.js";

const metrics = {
  plain: "etcd_server_has_leader 1\n",
  redundant: '# TYPE quorate_witness_redundant gauge\nquorate_witness_redundant{url="s3://b/p"} 1\n',
  exposed: 'quorate_witness_redundant{url="s3://b/p"} 0\n',
};
type State = keyof typeof metrics | "silent";

/** A silent member keeps what it has last reported. */
const healthOf = (state: State) =>
  ({
    member: { isLearner: false },
    isResponding: state !== "silent",
    isRedundant: readRedundancy(metrics[state === "silent" ? "redundant" : state]),
  }) as MemberHealth;

it.each<[State[], boolean, number]>([
  [["plain", "plain", "plain"], false, 1],
  [["plain", "plain"], false, 0],
  [["plain", "silent"], false, -1],
  [["redundant", "redundant"], true, 1],
  [["redundant", "exposed"], true, 0],
  [["redundant", "silent"], true, 0],
  [["exposed"], false, 0],
])("counts the failures that %j tolerate", (states, hasWitness, spare) => {
  expect(quorumOf(states.map(healthOf))).toMatchObject({ hasWitness, spare });
});
