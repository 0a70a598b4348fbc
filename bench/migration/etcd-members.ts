// What the benchmarks of a migration do with the members of an etcd cluster.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

export type Member = {
  name: string;
  binary: string;
  client: string;
  peer: string;
  directory: string;
  hasEnded: boolean;
  spawn(initialCluster: string, environment: Record<string, string>): void;
  stop(): Promise<void>;
  memory(kind: string): number;
  lastError(): string;
};

export const stepMsMax = 900_000;

export const databaseOf = ({ directory }: Member): string => join(directory, "data/member/snap/db");

/** @throws unless the text is a size such as 2GB or 200MB. */
export function parseSize(text: string): number {
  const [, amount, unit = "G"] = /^([\d.]+)\s*(?:([MG])B?)?$/i.exec(text) ?? [];
  const bytes = Number(amount) * (unit.toUpperCase() === "M" ? 1e6 : 1e9);
  if (!(bytes > 0)) throw new Error("--size must be a size such as 2GB or 200MB");
  return bytes;
}

export async function post(member: Member, path: string, request: object): Promise<Record<string, unknown>> {
  const options = { method: "POST", body: JSON.stringify(request), signal: AbortSignal.timeout(60_000) };
  const response = await fetch(`${member.client}/v3/${path}`, options);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as Record<string, unknown>;
}

/** Waits for a linearizable read, which needs the member to have caught up. */
export async function serving(member: Member): Promise<void> {
  const untilMs = performance.now() + stepMsMax;
  while (!member.hasEnded && performance.now() < untilMs) {
    if (await post(member, "kv/range", { key: btoa("any") }).then(Boolean, () => false)) return;
    await sleep(100);
  }
  throw new Error(`${member.binary} does not serve: ${member.lastError()}`);
}

/** Followers are replaced first, as etcd's upgrade guide has it. */
export async function leaderLast(members: readonly Member[]): Promise<Member[]> {
  const statuses = await Promise.all(members.map((member) => post(member, "maintenance/status", {})));
  const leads = (member: Member): number => {
    const { leader, header } = statuses[members.indexOf(member)] as { leader: string; header: { member_id: string } };
    return Number(leader === header.member_id);
  };
  return members.toSorted((a, b) => leads(a) - leads(b));
}
