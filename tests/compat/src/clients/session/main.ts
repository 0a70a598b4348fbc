// Runs the session scenario (clients/README.md). Arguments: [--simple-tokens] [NAME...].
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createClient, prefix } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { type MemberProcess, report, skip, until } from "@quorate/tests-harness";
import { SecureCluster } from "../cluster/secure-cluster.js";
import { type SessionClient, sessionClients } from "./clients.js";
import { Session } from "./session.js";
import { tlsTunnel } from "./tls-tunnel.js";

const tokenTtlSeconds = 15;
/** The programs have the same number. */
const leaseTtlSeconds = 30;

const { values, positionals: wanted } = parseArgs({
  options: { "simple-tokens": { type: "boolean" } },
  allowPositionals: true,
});
const usesJwt = values["simple-tokens"] !== true;
const clients = sessionClients.flatMap((client) => {
  if (wanted.length > 0 && !wanted.includes(client.name)) return [];
  const prepared = client.prepare();
  if (prepared.kind === "ready") return { client, command: prepared.command };
  skip(client.name, prepared.reason);
  return [];
});

// Each renewal would extend a simple token, so only a JWT expires during a session.
await using cluster = await SecureCluster.launch({
  users: ["app"],
  ...(usesJwt && { jwtTtlSeconds: tokenTtlSeconds }),
});
const { ca } = cluster.certificates;
await using admin = createClient({
  endpoints: cluster.members.map(({ clientUrl }) => clientUrl),
  tls: { ca: { file: ca } },
  credentials: { user: "root", password: "root-password" },
  timeoutMs: 30_000,
});
const leader = await until("a leader", async () => {
  const { leader: id } = await admin.maintenance.status();
  const { members } = await admin.cluster.members();
  return cluster.members.find(({ name }) => name === members.find((member) => member.id === id)?.name);
});
const follower = cluster.members.find((member) => member !== leader) as MemberProcess;
const data = new DataGenerator(process.env.SEED ?? 1);
const running: { key: string; client: SessionClient; member: MemberProcess; session: Session }[] = [];

try {
  for (const { client, command } of clients) {
    for (const [role, member] of Object.entries({ follower, leader })) {
      const key = `app/held/${client.name} at the ${role}`;
      const session = new Session([
        ...command,
        client.lacksTls ? await tlsTunnel(member, ca) : member.clientUrl,
        ca,
        key,
      ]);
      running.push({ key, client, member, session });
      await until(key, () => admin.text.get(key)).catch(() => judge(`${key} starts`, false, session));
    }
  }
  await write();
  for (const { session } of running) session.signal("SIGSTOP");
  await Promise.all([write(), sleep(2000)]);
  for (const { session } of running) session.signal("SIGCONT");
  await checkEvents("a pause", running);

  await sleep(tokenTtlSeconds * 1000);
  await write();
  await checkEvents("the lifetime of a JWT", running);

  await Promise.all([write(), leader.stop("SIGTERM").then(() => cluster.restart(leader))]);
  await write();
  // A new leader gives each lease its whole TTL.
  await sleep((leaseTtlSeconds + 5) * 1000);
  await checkEvents(
    "the leader's restart",
    running.filter(({ client, member }) => member !== leader || client.resumesWatch),
  );
  for (const { key, client, member, session } of running) {
    if (client.losesLease && (usesJwt || member === leader)) continue;
    judge(`${key} keeps its lease`, (await admin.text.get(key)) !== undefined, session);
  }
} finally {
  for (const { session } of running) session.signal("SIGKILL");
}

/** Four writers create small and large keys. A write that is repeated after a failure creates another key. */
async function write(): Promise<void> {
  const writer = async (largeBytes: number): Promise<void> => {
    for (let n = 0; n < 25; n++) {
      const value = data.value(n === 10 ? { bytes: largeBytes } : { bytesMax: 2000 });
      await until("a put", () => admin.bytes.put(Buffer.from(`app/events/${data.token(16)}`), value));
    }
  };
  await Promise.all([20_000, 70_000, 300_000, 1_200_000].map(writer));
}

async function checkEvents(after: string, watching: typeof running): Promise<void> {
  const { entries } = await admin.bytes.read(prefix(Buffer.from("app/events/")));
  const expected = entries
    .toSorted((a, b) => Number(a.modRevision - b.modRevision))
    .map(({ modRevision, value }) => `${modRevision} ${value.length}`);
  const haveAll = () => watching.every(({ session }) => session.events.length >= expected.length);
  // The reports below name those that do not.
  await until("all events", haveAll, { withinMs: 30_000 }).catch(() => {});
  for (const { key, session } of watching) {
    const check = `${key} has ${session.events.length} of ${expected.length} events after ${after}`;
    judge(check, session.events.join() === expected.join(), session);
  }
}

function judge(check: string, hasPassed: boolean, { errors }: Session): void {
  report(check, ...(hasPassed ? [] : [errors.replaceAll("\n", " ")]));
}
