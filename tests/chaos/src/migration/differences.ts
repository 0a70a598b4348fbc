import { deepEqual, equal, match, ok } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Client, prefix, rpcs } from "@quorate/client";
import { type EtcdDifference, etcdDifference, etcdDifferences } from "@quorate/common/internal";
import { eventually } from "@quorate/tests-harness";
import { hashOfDirectory, type Listing, quorateutl } from "../backup/tools.js";
import type { ChaosMember } from "../chaos-cluster.js";
import type { MixedCluster } from "./mixed-cluster.js";
import { nested, put, type RequestOp, read } from "./operations.js";
import { addUpdatedLearner, judgeLearner } from "./updated-learner.js";

const [activate, clear, noSpace, corrupt] = [1, 2, 1, 2];
const [leaseOfOther, leaseToRevoke] = [11n, 12n];
const denied = /permission denied/;
const full = /database space exceeded/;

/** The error of a request that changes nothing, or "applied". */
type Outcome = RegExp | "applied";
type Callers = Readonly<{ root: Client; ann: Client; annToken: string }>;
type Step = Readonly<{
  name: string;
  send(callers: Callers): Promise<unknown>;
  outcome: Outcome;
  /** The row, and the outcome in the releases from before its change. */
  older?: readonly [EtcdDifference, Outcome];
}>;

/** A JWT carries the auth revision of its login, so a test can sign a request with an old one. */
export function jwtFlags(directory: string): string[] {
  const key = join(directory, "jwt.key");
  writeFileSync(key, randomBytes(32).toString("hex"));
  return [`--auth-token=jwt,priv-key=${key},sign-method=HS256,ttl=1h`];
}

/**
 * Sends each request that etcd releases apply differently (decision 0039) through the last etcd
 * member. It must respond as the table says, all members must go on with the same state, and a
 * continuous backup must restore that state.
 */
export async function differences(cluster: MixedCluster, _seed: number, directory: string): Promise<void> {
  const archive = pathToFileURL(join(directory, "archive")).href;
  cluster.environment.ETCD_BACKUP_URL = archive;
  await cluster.swap(cluster.one("etcd"));
  await cluster.swap(cluster.one("etcd"));
  const [etcd, quorate] = [cluster.one("etcd"), cluster.one("quorate")];
  await backUp(cluster, quorate);
  await cluster.lead(etcd);
  await judgeLearner(cluster, await addUpdatedLearner(cluster, etcd), etcd);

  const steps = stepsFor(etcd, await cluster.idOf(etcd), await prepare(cluster.client(etcd)));
  const covered = [etcdDifference.learnerUpdate, ...steps.map(({ older }) => older?.[0])];
  const missing = etcdDifferences.filter((row) => row.effect === "stops" && !covered.includes(row));
  deepEqual(missing, [], "every row has a step");
  for (const step of steps) await take(cluster, step).catch((cause) => Promise.reject(new Error(step.name, { cause })));

  await using root = cluster.connect(etcd, { user: "root", password: "secret" });
  await root.auth.disable();
  for (const member of cluster.members) await eventually(() => cluster.client(member).text.get("any"));
  await cluster.assertEqualData();
  deepEqual(cluster.chaos.unexpectedExits, []);
  await cluster.lead(quorate);
  await assertRestorable(cluster, archive, join(directory, "restored"));
}

function stepsFor(etcd: ChaosMember, memberID: bigint, compacted: bigint): readonly Step[] {
  const row = etcdDifference;
  const applied = (difference: EtcdDifference) => ({ older: [difference, "applied"] as const });
  const txn =
    (...success: RequestOp[]): Step["send"] =>
    ({ ann }) =>
      ann.call(rpcs.txn, { success });
  const alarm = ({ root }: Callers, action: number, type: number) =>
    root.call(rpcs.alarm, { action, alarm: type, memberID });
  const grant =
    (key: string, end: string): Step["send"] =>
    ({ root }) =>
      root.call(rpcs.roleGrantPermission, {
        name: "ann",
        perm: { permType: 2, key: Buffer.from(key), rangeEnd: Buffer.from(end) },
      });
  const invalidName =
    (method: string): Step["send"] =>
    ({ annToken }) =>
      sendRaw(etcd.process.clientUrl, `/etcdserverpb.Auth/${method}`, annToken, Uint8Array.of(0x0a, 1, 0xff));
  const invalid = /invalid auth management/;
  const [gone, future, unreadable] = [/compacted/, /future revision/, /permission denied|UTF-8/];
  return [
    {
      name: "a compacted revision",
      send: txn(read("mine/a", compacted), put("mine/a")),
      outcome: gone,
      older: [row.txnRevision, gone],
    },
    {
      name: "a future revision",
      send: txn(read("mine/a", 1_000_000n), put("mine/a")),
      outcome: future,
      older: [row.txnRevision, future],
    },
    {
      name: "a read without permission",
      send: txn(read("other"), put("mine/a")),
      outcome: denied,
      older: [row.txnReadPermission, denied],
    },
    {
      name: "a nested put without permission",
      send: txn(nested(put("other"))),
      outcome: denied,
      ...applied(row.nestedPermission),
    },
    {
      name: "a previous value without permission",
      send: txn(put("blind", { prevKv: true })),
      outcome: denied,
      ...applied(row.txnPutPermission),
    },
    {
      name: "a lease without permission",
      send: txn(put("mine/b", { lease: leaseOfOther })),
      outcome: denied,
      ...applied(row.txnPutPermission),
    },
    { name: "a reversed range", send: grant("z", "y"), outcome: invalid, ...applied(row.invalidGrant) },
    { name: "an empty key", send: grant("", "z"), outcome: invalid, ...applied(row.invalidGrant) },
    { name: "a put in the range with the empty key", send: ({ ann }) => ann.text.put("other", ""), outcome: denied },
    { name: "reading a user whose name is not UTF-8", send: invalidName("UserGet"), outcome: unreadable },
    { name: "adding such a role without permission", send: invalidName("RoleAdd"), outcome: unreadable },
    {
      name: "a revocation that an auth change has overtaken",
      send: ({ root }) =>
        root.auth.addRole("overtaking").then(() => root.call(rpcs.leaseRevoke, { ID: leaseToRevoke })),
      outcome: "applied",
      older: [row.rootRevoke, /revision of auth store is old/],
    },
    {
      name: "a new role without permission during CORRUPT",
      send: async (callers) => {
        await alarm(callers, activate, corrupt);
        await callers.ann.auth.addRole("opportunist").finally(() => alarm(callers, clear, corrupt));
      },
      outcome: denied,
      ...applied(row.noSpacePermission),
    },
    { name: "raising NOSPACE", send: (callers) => alarm(callers, activate, noSpace), outcome: "applied" },
    {
      name: "a nested put during NOSPACE",
      send: txn(nested(put("mine/a"))),
      outcome: full,
      ...applied(row.nestedNoSpace),
    },
    {
      name: "a deletion without permission during NOSPACE",
      send: ({ ann }) => ann.text.delete("other"),
      outcome: denied,
      ...applied(row.noSpacePermission),
    },
    {
      name: "a new role without permission during NOSPACE",
      send: ({ ann }) => ann.auth.addRole("intruder"),
      outcome: denied,
      ...applied(row.noSpacePermission),
    },
    {
      name: "a put after one of two alarms is cleared",
      send: async (callers) => {
        await alarm(callers, activate, corrupt);
        await alarm(callers, clear, corrupt);
        await callers.ann.text.put("mine/a", "");
      },
      outcome: full,
      ...applied(row.clearedAlarm),
    },
    {
      name: "a put without permission after that",
      send: ({ ann }) => ann.text.put("other", ""),
      outcome: /permission denied|space exceeded/,
    },
    { name: "clearing NOSPACE", send: (callers) => alarm(callers, clear, noSpace), outcome: "applied" },
  ];
}

async function take(cluster: MixedCluster, { name, send, outcome, older }: Step): Promise<void> {
  const etcd = cluster.one("etcd");
  const logIn = async (user: string): Promise<string> =>
    (await cluster.client(etcd).call(rpcs.authenticate, { name: user, password: "secret" })).token;
  const annToken = await logIn("ann");
  await using root = cluster.connect(etcd, { token: await logIn("root") });
  await using ann = cluster.connect(etcd, { token: annToken });
  const revisionBefore = (await root.text.read("any")).header.revision;
  const found = await send({ root, ann, annToken }).then(() => "applied", String);
  const isOlder = older !== undefined && cluster.isOlder(older[0]);
  const expected = isOlder ? older[1] : outcome;
  console.log(`  ${name}${older === undefined ? "" : isOlder ? " (older)" : " (newer)"}: ${found}`);
  if (expected === "applied") equal(found, expected);
  else match(found, expected);
  const token = await logIn("root");
  const states = [];
  for (const member of cluster.members) {
    await using client = cluster.connect(member, { token });
    const { header } = await client.text.read("any");
    const { hash } = await client.maintenance.hashKv(header.revision);
    const { perm } = await client.call(rpcs.roleGet, { role: "ann" });
    const leases = (await client.call(rpcs.leaseLeases, {})).leases.length;
    states.push({ revision: header.revision, hash, roles: await client.auth.roles(), grants: perm.length, leases });
  }
  for (const state of states) deepEqual(state, states[0]);
  if (expected !== "applied") equal(states[0]?.revision, revisionBefore);
}

/** Creates the keys, leases and users, and enables authentication. @returns a compacted revision. */
async function prepare(client: Client): Promise<bigint> {
  const { auth, text } = client;
  for (const ID of [leaseOfOther, leaseToRevoke]) {
    await client.call(rpcs.leaseGrant, { ID, TTL: 3600n });
    await text.put(`leased/${ID}`, "", { lease: ID });
  }
  const { revision } = (await text.put("other", "")).header;
  await client.maintenance.compact(revision, { isPhysical: true });
  await text.put("other", "");
  for (const name of ["root", "ann"]) {
    await auth.addUser(name, "secret");
    await auth.addRole(name);
    await auth.grantRole(name, name);
  }
  await auth.grantPermission("ann", "readwrite", prefix("mine/"));
  await auth.grantPermission("ann", "write", prefix("blind"));
  await auth.enable();
  return revision - 1n;
}

/** Only a leader that runs Quorate uploads. etcd 3.4 has no pre-vote, and can take the lead on a busy machine. */
async function backUp(cluster: MixedCluster, member: ChaosMember): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    await cluster.lead(member);
    const { code, output } = await cluster.control(member, "backup", "now");
    if (code === 0) return;
    ok(attempt < 3 && (await cluster.chaos.leader()) !== member, output);
  }
}

/** The log alone must lead from the first base to the present state, and to the next base with its users and leases. */
async function assertRestorable(cluster: MixedCluster, archive: string, dataDir: string): Promise<void> {
  const quorate = cluster.one("quorate");
  const { revision } = (await cluster.client(quorate).text.put("last", "")).header;
  const { hash } = await cluster.client(quorate).maintenance.hashKv(revision);
  await backUp(cluster, quorate);
  const { timelines } = await quorateutl<Listing>(["backup", "list", archive]);
  deepEqual(
    timelines.map(({ ranges }) => ranges.length),
    [1],
  );
  await quorateutl(["backup", "verify", archive]);
  await quorateutl([
    "backup",
    "restore",
    archive,
    "--bump-revision=0",
    `--to-revision=${revision}`,
    `--data-dir=${dataDir}`,
  ]);
  equal((await hashOfDirectory(dataDir)).hash, hash);
}

/** Makes a gRPC call with a message that the client library cannot encode. @throws its error. */
async function sendRaw(url: string, path: string, token: string, message: Uint8Array): Promise<void> {
  const session = connect(url);
  try {
    const status: Record<string, unknown> = {};
    await new Promise((resolve, reject) => {
      session.on("error", reject);
      const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers", token };
      const stream = session.request(headers).on("error", reject).on("close", resolve).resume();
      for (const event of ["response", "trailers"]) stream.on(event, (fields) => Object.assign(status, fields));
      stream.end(Uint8Array.of(0, 0, 0, 0, message.length, ...message));
    });
    if (status["grpc-status"] !== "0") throw new Error(String(status["grpc-message"]));
  } finally {
    session.close();
  }
}
