import {
  DiagnoseResponse,
  Member,
  MemberListResponse,
  RangeResponse,
  ResponseHeader,
  StatusResponse,
  WitnessStatusResponse,
} from "@quorate/proto";
import {
  ClusterLink,
  Finding,
  IntegrityCondition,
  MemberCondition,
  PeerCondition,
  WitnessCondition,
} from "@quorate/proto/internal";
import { describe, expect, it } from "vitest";
import { type FakeSettings, runFake } from "../fake-process-io.js";

type Changes = Partial<Record<number, Partial<MemberCondition>>>;
const ids = [1n, 2n, 3n];
const steady = { stopping: false, changingMembers: false };
const etcd = { version: "", transitions: undefined, peers: [], committedIndex: 0n, appliedIndex: 0n };

/** Member 1 leads. `link` is the state of the link between members 2 and 3. */
function diagnosis(changes: Changes = {}, link = "good", voters = ids): Uint8Array {
  const members = voters.map((memberId) =>
    MemberCondition.create({
      ...{ memberId, memberName: `m${memberId}`, version: "0.8.0", leader: memberId === 1n, transitions: steady },
      ...{ committedIndex: 100n, appliedIndex: 100n },
      peers: voters
        .filter((id) => id !== memberId)
        .map((id) => PeerCondition.create({ memberId: id, connected: true })),
      ...changes[Number(memberId)],
    }),
  );
  const links = [ClusterLink.create({ oneId: 2n, otherId: 3n, state: link })];
  return DiagnoseResponse.encode({ members, network: { links, leaderChanges: [] } });
}

/** The calls that etcd serves. Member N is at port N. */
function etcdCalls(cutOff: readonly number[] = [], voters = ids): NonNullable<FakeSettings["answers"]> {
  const members = voters.map((ID) => Member.create({ ID, name: `m${ID}`, clientURLs: [`http://127.0.0.1:${ID}`] }));
  return {
    "/etcdserverpb.Cluster/MemberList": () => MemberListResponse.encode({ header: ResponseHeader.create(), members }),
    "/etcdserverpb.Maintenance/Status": () => StatusResponse.encode({ leader: 1n }),
    "/etcdserverpb.KV/Range": (_, { port = 0 }) =>
      cutOff.includes(port)
        ? "silent"
        : RangeResponse.encode({ header: ResponseHeader.create({ memberId: BigInt(port) }) }),
    "/quoratepb.Insight/Diagnose": () => ({ status: 12, message: "unknown service", wasSent: true }),
  };
}

/** The last of the diagnoses is repeated. The pauses between them are short. */
async function run(words: string, diagnoses: Uint8Array[], more: FakeSettings["answers"] = {}, timeout = "5s") {
  const next = () => (diagnoses.length > 1 ? diagnoses.shift() : diagnoses[0]) as Uint8Array;
  const answers = { ...etcdCalls(), ...more, ...(diagnoses.length > 0 && { "/quoratepb.Insight/Diagnose": next }) };
  const after = (ms: number, act: () => void) => {
    const timer = setTimeout(act, ms === 1000 ? 1 : ms);
    return { cancel: () => clearTimeout(timer) };
  };
  const flags = ["--endpoints=127.0.0.1:1", `--command-timeout=${timeout}`];
  const settings = { answers, clock: { nowMs: () => performance.now(), after } };
  const { exitCode, stdout, stderr } = await runFake(["member", "can-stop", ...words.split(" "), ...flags], settings);
  return `${exitCode} ${stdout}${stderr}`;
}

describe("member can-stop", () => {
  it("takes a name or an ID, and refuses anything else", async () => {
    const yes = "0 Member m1 can be stopped.\nMembers m2 and m3 are up to date and connected, and form a quorum.\n";
    for (const member of ["m1", "1"]) expect(await run(member, [diagnosis()])).toBe(yes);
    expect(await run("m4", [diagnosis()])).toMatch(/^128 .*no member has .*m1 \(1\), m2/);
    expect(await run("m1 m2", [diagnosis()])).toMatch(/^128 /);
    expect(await run("m1 -w json", [diagnosis()])).toContain('"can_stop":true');
  });

  it.each([
    ["does not respond", { silent: true }],
    ["is stopping", { transitions: { ...steady, stopping: true } }],
    ["has not caught up", { appliedIndex: 99n }],
    ["has a full disk", { diskFull: true }],
    ["has a stalled disk", { diskWaitUs: 2_000_000n }],
    ["has corrupt data", { integrity: IntegrityCondition.create({ halted: true }) }],
    ["is repairing", { integrity: IntegrityCondition.create({ repairState: "copying" }) }],
  ])("refuses while another voter %s, and lets that one stop", async (words, change) => {
    expect(await run("m2", [diagnosis({ 3: change })])).toMatch(new RegExp(`^1 Do not stop.*Member m3 ${words}`, "s"));
    expect(await run("m3", [diagnosis({ 3: change })])).toMatch(/^0 /);
  });

  it("counts the voters that a quorum confirms, and not those that a lagging member knows", async () => {
    const four = [...ids, 4n];
    const promoted = diagnosis({ 4: { learner: true, appliedIndex: 99n } }, "good", four);
    for (const outdated of [promoted, diagnosis()])
      expect(await run("m2", [outdated], etcdCalls([], four))).toMatch(/^1 .*needs 3 of the 4 voting members/s);
    const unconfirmed = { "/etcdserverpb.Cluster/MemberList": () => "silent" as const };
    expect(await run("m2", [diagnosis()], unconfirmed, "300ms")).toMatch(/^1 .*has no leader/s);
  });

  it("refuses during a membership change", async () => {
    const changing = diagnosis({ 1: { transitions: { ...steady, changingMembers: true } } });
    expect(await run("m2", [changing])).toMatch(/^1 .*A membership change is in progress/s);
    expect(await run("m2 --wait=1h", [changing, diagnosis()])).toMatch(/^0 /);
  });

  it("reads at a member whose release does not report a stop", async () => {
    const older = diagnosis({ 3: { version: "0.7.0", transitions: undefined } });
    expect(await run("m2", [older])).toMatch(/^0 /);
    expect(await run("m2", [older], etcdCalls([3]), "300ms")).toMatch(/^1 .*m3 does not serve a linearizable/s);
  });

  it("ignores a lag that is made up at once, however busy the cluster is", async () => {
    const later = diagnosis({ 1: { committedIndex: 90_000n }, 3: { appliedIndex: 100n } });
    expect(await run("m2", [diagnosis({ 3: { appliedIndex: 1n } }), later])).toMatch(/^0 /);
  });

  it.each([
    ["cut", 1],
    ["drops-large-packets", 1],
    ["slow", 0],
  ])("judges a link that is %s only where it is needed", async (link, exitCode) => {
    expect(await run("m1", [diagnosis({}, link)])).toMatch(new RegExp(`^${exitCode} `));
    expect(await run("m2", [diagnosis({}, link)])).toMatch(/^0 /);
  });

  it("waits for a member with --wait, and gives up in the end", async () => {
    const away = diagnosis({ 3: { silent: true } });
    expect(await run("m2 --wait=1h", [away, away, diagnosis()])).toMatch(/^0 /);
    expect(await run("m2 --wait=20ms", [away])).toMatch(/^1 Do not stop/);
  });

  it("has the witness tested before one of two voters stops", async () => {
    const witness = WitnessCondition.create({ url: "s3://bucket" });
    const pair = diagnosis({ 1: { witness }, 2: { witness } }, "good", [1n, 2n]);
    const status = (sentences: string[]) => {
      const findings = sentences.map((sentence) => Finding.create({ sentence }));
      const response = { url: witness.url, redundant: findings.length === 0, findings };
      return { ...etcdCalls([], [1n, 2n]), "/quoratepb.Witness/Status": () => WitnessStatusResponse.encode(response) };
    };
    expect(await run("m1", [pair], status([]))).toMatch(/^0 .*with the witness/s);
    expect(await run("m1", [pair], status(["It is lost."]))).toMatch(/^1 .*It is lost/s);
  });

  it("checks members of etcd by a linearizable read", async () => {
    for (const diagnoses of [[], [diagnosis({ 2: etcd, 3: etcd }, "unknown")]]) {
      expect(await run("m2", diagnoses)).toMatch(/^0 /);
      expect(await run("m2", diagnoses, etcdCalls([3]), "300ms")).toMatch(/^1 .*m3 does not serve a linearizable/s);
      expect(await run("m1", diagnoses)).toMatch(/^1 .*members m2 and m3. Make one of them the leader/s);
    }
  });
});
