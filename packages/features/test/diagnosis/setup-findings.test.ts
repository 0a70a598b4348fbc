import { MemberCondition, PeerCondition, ResourceCondition, WitnessCondition } from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { analyzeCluster } from "../../src/diagnosis/diagnose.js";

type Change = Partial<MemberCondition> & { to?: Record<number, Partial<PeerCondition>> };

/** One member for each change. The first leads, and all are connected unless `to` says otherwise. */
function diagnose(...changes: Change[]): string[] {
  const members = changes.map(({ to = {}, ...change }, at) => {
    const others = changes.map((_, other) => other + 1).filter((id) => id !== at + 1);
    const peers = others.map((id) => PeerCondition.create({ memberId: BigInt(id), connected: !(id in to), ...to[id] }));
    const common = { memberId: BigInt(at + 1), memberName: `m${at + 1}`, leader: at === 0 };
    return MemberCondition.create({ ...common, ...(change.silent ? {} : { peers }), ...change });
  });
  const { findings } = analyzeCluster({
    members,
    hasLeader: true,
    alarms: [],
    heartbeatMs: 100,
    slowRequests: [],
    nowMs: 0,
  });
  return findings.map(({ kind, sentence }) => `${kind}: ${sentence}`);
}

const resources = ResourceCondition.create();

describe("the settings of members", () => {
  const timeout = (value: string) => ({ settings: [{ name: "election-timeout", value }] });

  it("are compared among the members that report them", () => {
    expect(diagnose(timeout("1000"), timeout("1000"), {})).toEqual([]);
    expect(diagnose(timeout("1000"), timeout("5000"), timeout("1000"))).toEqual([
      "different-settings: The members disagree on --election-timeout: 1000 at members m1 and m3; 5000 at member m2.",
    ]);
  });

  it("include the quota of a member that reports no settings, and not that of etcd", () => {
    expect(diagnose({ resources, quotaBytes: 100n }, { resources }, {})).toEqual([
      "different-settings: The members disagree on --quota-backend-bytes: 100 at member m1; unlimited at member m2.",
    ]);
  });
});

it("warns of two voters without a witness, also beside a learner", () => {
  const warning = [expect.stringMatching(/^two-voters: /)];
  expect([diagnose({}, {}), diagnose({}, {}, { learner: true })]).toEqual([warning, warning]);
  const witness = WitnessCondition.create({ id: "1" });
  expect([diagnose({}), diagnose({}, { learner: true }), diagnose({ witness }, { witness })]).toEqual([[], [], []]);
});

it.each([
  [2, 100, true],
  [11, 100, false],
  [11, 1000, false],
])("says whether %i of %i GiB free are too little", (free, size, isReported) => {
  const disks = [{ directory: "wal", freeBytes: BigInt(free * 2 ** 30), sizeBytes: BigInt(size * 2 ** 30) }];
  expect(diagnose({ disks })).toEqual(isReported ? [expect.stringMatching(/^disk-filling: The WAL's disk of/)] : []);
});

describe("a refused peer", () => {
  const reason = "tls: failed to verify certificate: x509: certificate signed by unknown authority";
  const refuses = { to: { 3: { connectError: reason } } };
  const closed = { connectError: "the connection to the server is lost" };
  const refusedConnection = { address: "10.0.0.3:40000", reason };
  const byFirst = [`peer-refused: Member m1 refuses the certificate of member m3: ${reason}.`];

  it("is reported instead of a cut link or an absent member", () => {
    expect(diagnose(refuses, {}, { to: { 1: closed } })).toEqual(byFirst);
    expect(diagnose(refuses, refuses, { silent: true })).toEqual([
      `peer-refused: Members m1 and m2 refuse the certificate of member m3: ${reason}.`,
    ]);
  });

  it("is found if only the peer port knows the reason", () => {
    expect(diagnose({ refusedConnection }, {}, { to: { 1: closed } })).toEqual(byFirst);
  });

  it("is found if its handshake is rejected", () => {
    expect(diagnose({}, {}, { to: { 1: { rejected: true, connectError: "cluster ID mismatch" } } })).toEqual([
      "peer-refused: Member m1 refuses the calls of member m3: cluster ID mismatch.",
    ]);
  });

  it("does not explain a fault of the network, when the port has refused a stranger", () => {
    expect(diagnose({ refusedConnection }, {}, {})).toEqual([]);
    expect(diagnose({ refusedConnection }, {}, { to: { 1: { connectError: "no answer within 2000 ms" } } })).toEqual([
      expect.stringMatching(/^cut-link: /),
    ]);
  });
});
