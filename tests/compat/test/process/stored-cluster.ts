// Starts a cluster on a sample of testdata/states, and reads what it serves.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { Cluster, type ClusterOptions, eventually, type MemberProcess } from "@quorate/tests-harness";

/** Peer URLs are part of the stored data. These name sockets in the working directory, so they cannot be in use. */
const socketOf = (name: string): string => `${name}:1`;

export async function prepareCluster(options: ClusterOptions): Promise<Cluster> {
  const names = Array.from({ length: options.size }, (_, index) => `m${index + 1}`);
  const cluster = await new Cluster({
    ...options,
    optionsOf: (name) => ({
      flags: [
        `--listen-peer-urls=unix://${socketOf(name)}`,
        `--initial-advertise-peer-urls=unix://${socketOf(name)}`,
        `--initial-cluster=${names.map((one) => `${one}=unix://${socketOf(one)}`)}`,
      ],
    }),
  }).prepare();
  for (const member of cluster.members) {
    for (const { name, directory } of cluster.members.filter((other) => other !== member))
      symlinkSync(join(directory, socketOf(name)), join(member.directory, socketOf(name)));
  }
  return cluster;
}

export function startOn(archive: string, cluster: Cluster): void {
  for (const member of cluster.members) {
    execFileSync("tar", ["xzf", archive, "-C", member.directory, "--strip-components=1", member.name]);
    member.start();
  }
}

type Reply = Readonly<Record<string, unknown>>;

/** Repeats a request to the HTTP gateway until it succeeds. */
export function call(member: MemberProcess, path: string, body: object, token = ""): Promise<Reply> {
  return eventually(async () => {
    const request = { method: "POST", body: JSON.stringify(body), headers: token ? { authorization: token } : {} };
    const response = await fetch(`${member.clientUrl}/v3/${path}`, request);
    if (!response.ok) throw new Error(`${member.name}, ${path}: ${await response.text()}`);
    return (await response.json()) as Reply;
  });
}

export async function logIn(member: MemberProcess): Promise<string> {
  return String((await call(member, "auth/authenticate", { name: "root", password: "secret" })).token);
}

export async function contentsOf(member: MemberProcess, token = ""): Promise<Reply> {
  const read = (path: string, body: object = {}) => call(member, path, body, token);
  const { header, kvs, count } = await read("kv/range", { key: "AA==", range_end: "AA==" });
  const { leases = [] } = (await read("lease/leases")) as { leases?: { ID: string }[] };
  const { users = [] } = (await read("auth/user/list")) as { users?: string[] };
  const { roles = [] } = (await read("auth/role/list")) as { roles?: string[] };
  return {
    revision: (header as Reply).revision,
    count,
    keysSha256: createHash("sha256").update(JSON.stringify(kvs)).digest("hex"),
    hashKv: (await read("maintenance/hashkv")).hash,
    leases: leases.map(({ ID }) => ID).sort(),
    users: await Promise.all(users.map(async (name) => `${name}: ${(await read("auth/user/get", { name })).roles}`)),
    roles: await Promise.all(
      roles.map(async (role) => `${role}: ${JSON.stringify((await read("auth/role/get", { role })).perm ?? [])}`),
    ),
  };
}
