// The rule of the audit log: every request that overlaps an audited prefix has exactly one line, which covers every key
// that it named, revealed or changed, unless its user is left out. No line has a value, a password or a token.
// SEED selects other requests, and AUDIT_REQUESTS sets their number.
import { readFileSync } from "node:fs";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, test } from "vitest";
import { auditedMember, base64, type Line, protocols, readLines, type ShownRange } from "./audited-member.js";

const seed = Number(process.env.SEED ?? 1);
const requestCount = Number(process.env.AUDIT_REQUESTS ?? 150);
const [password, valueMark] = ["audit-search-password", "audit-search-value"];
const prefixes = ["/app/s/", "/é/"];

const keys = [
  ...["/", "/app/", "/app/a", "/app/s", "/app/s/", "/app/s/1", '/app/s/"\n', "/app/s0", "/app/t", "/é", "/é/1", "z"],
  `/app/s/${"long".repeat(200)}`,
  ...[Uint8Array.of(1), Uint8Array.of(0xff), Buffer.from("/app/s/\xff\0", "latin1"), Buffer.from("/\x80", "latin1")],
].map((key) => Buffer.from(key as string));
const isAudited = (key: Buffer): boolean => prefixes.some((prefix) => key.indexOf(prefix) === 0);

/** A request, and which of `keys` it names. Without `isExact`, it may get a line although none of them is audited. */
type Drawn = { name: string; request: object; read: Buffer[]; write: Buffer[]; isExact: boolean };

function drawRequest(random: SimulatedRandom): Drawn {
  const [read, write]: [Buffer[], Buffer[]] = [[], []];
  let isExact = true;
  const named = (lists: Buffer[][], { mayBeRange = true } = {}) => {
    const key = random.pick(keys);
    const end = mayBeRange ? random.pick([undefined, undefined, random.pick(keys), Buffer.of(0)]) : undefined;
    const isInside = (one: Buffer) =>
      end === undefined ? one.equals(key) : one.compare(key) >= 0 && (end[0] === 0 || one.compare(end) < 0);
    if (end !== undefined && !keys.some(isInside)) isExact = false;
    for (const list of lists) list.push(...keys.filter(isInside));
    return { key: base64(key), range_end: base64(end ?? "") };
  };
  const value = base64(valueMark);
  const lease = random.pick([7, 8]);
  const change = (mayBeRange: boolean) => {
    const prev_kv = random.chance(0.5);
    return { ...named(prev_kv ? [read, write] : [write], { mayBeRange }), prev_kv };
  };
  const put = () => ({ ...change(false), value, lease: random.pick([0, 0, lease]) });
  const some = (draw: () => object): object[] => Array.from({ length: random.integer(0, 2) }, draw);
  const txn = (depth: number): object => {
    const operation = () =>
      random.pick([
        () => ({ request_range: named([read]) }),
        () => ({ request_put: put() }),
        () => ({ request_delete_range: change(random.chance(0.2)) }),
        () => ({ request_txn: depth < 3 ? txn(depth + 1) : {} }),
      ])();
    const compare = some(() => ({ ...named([read]), target: "VALUE", value }));
    return { compare, success: some(operation), failure: some(operation) };
  };
  const queue = (lists: Buffer[][]) => {
    const name = random.pick(["/app/s", "/app", "/é", "/other"]);
    for (const list of lists) list.push(...keys.filter((key) => key.indexOf(`${name}/`) === 0));
    return { name: base64(name) };
  };
  const leader = () => ({ leader: { ...named([read, write], { mayBeRange: false }), rev: 1 }, value });
  const ofLease = () => {
    isExact = false;
    return { ID: lease, keys: true };
  };
  const [name, draw] = random.pick<[string, () => object]>([
    ...Array<[string, () => object]>(5).fill(["KV/Put", put]),
    ...Array<[string, () => object]>(3).fill(["KV/Txn", () => txn(0)]),
    ["KV/Range", () => ({ ...named([read]), serializable: random.chance(0.5) })],
    ["KV/RangeStream", () => named([read])],
    ["KV/DeleteRange", () => change(random.chance(0.3))],
    ["Watch/Watch", () => ({ create_request: { ...named([read]), start_revision: 1 } })],
    ["Lease/LeaseGrant", () => ({ ID: lease, TTL: 3600 })],
    ["Lease/LeaseKeepAlive", () => ({ ID: lease })],
    ["Lease/LeaseTimeToLive", ofLease],
    ["Lease/LeaseRevoke", ofLease],
    // The lease does not exist, so these fail instead of waiting.
    ["Lock/Lock", () => ({ ...queue([read, write]), lease: 9 })],
    ["Election/Campaign", () => ({ ...queue([read, write]), lease: 9, value })],
    ["Lock/Unlock", () => named([write], { mayBeRange: false })],
    ["Election/Leader", () => queue([read])],
    ["Election/Proclaim", leader],
    ["Election/Resign", leader],
  ]);
  const request = draw();
  return { name, request, read, write, isExact };
}

/** The keys that a response in JSON has. */
function keysIn(body: string): Buffer[] {
  const texts = [...body.matchAll(/"key":"(.*?)"|"keys":\[(.*?)\]/g)].flatMap(
    ([, one, many]) => one ?? many?.split(","),
  );
  return texts.map((text) => Buffer.from(text ?? "", "base64"));
}

function covers(ranges: readonly ShownRange[] = [], key: Buffer): boolean {
  const bytes = (text: string, exact: string | undefined) => (exact ? Buffer.from(exact, "base64") : Buffer.from(text));
  return ranges.some((range) => {
    const start = bytes(range.key, range.key_base64);
    if (range.range_end === undefined) return start.equals(key);
    const isBeforeEnd =
      range.range_end === "\u{10ffff}" || key.compare(bytes(range.range_end, range.range_end_base64)) < 0;
    return key.compare(start) >= 0 && isBeforeEnd;
  });
}

/** The test of the manual's `jq` command, which compares the texts. */
function isFoundUnder(prefix: string, { read = [] }: Line): boolean {
  const end = `${prefix.slice(0, -1)}0`;
  return read.some(({ key, range_end = "" }) => key < end && (key >= prefix || range_end > prefix));
}

test.each([0, 2])("no request breaks the rule, with %i front threads", { timeout: 600_000 }, async (threads) => {
  const random = new SimulatedRandom(2 * seed + threads / 2);
  const { member, path, send, enableAuth } = await auditedMember([`--front-threads=${threads}`]);
  const tokens = { ...(await enableAuth(password)), "": "forged.1" };
  const asRoot = (name: string, request: object) => send(name, request, { token: tokens.root });
  const stored = async (): Promise<Set<string>> => {
    const { body } = await asRoot("KV/Range", { key: "AA==", range_end: "AA==", keys_only: true });
    const { kvs = [] } = JSON.parse(body) as { kvs?: { key: string; mod_revision: string }[] };
    return new Set(kvs.map(({ key, mod_revision }) => `${key} ${mod_revision}`));
  };
  const sent = [];
  let before = await stored();
  let isNarrowed = false;
  for (let i = 0; i < requestCount; i++) {
    if (i === Math.floor(requestCount / 4)) {
      const settings = { "audit-log-prefixes": prefixes.join(", "), "audit-log-exclude-users": "nobody,app" };
      const set = Object.entries(settings).map(([name, value]) => ({ name, value }));
      expect((await asRoot("Settings/Change", { set })).body).toContain("nobody,app");
      isNarrowed = true;
    }
    const drawn = drawRequest(random);
    const user = random.pick(["root", "root", "root", "app", ""] as const);
    const protocol = random.pick(protocols);
    const { address, body } = await send(drawn.name, drawn.request, { protocol, token: tokens[user] });
    const after = await stored();
    // These come from what the member has done, and not from our reading of the request.
    drawn.read.push(...keysIn(body));
    drawn.write.push(
      ...[...after.symmetricDifference(before)].map((one) => Buffer.from(one.split(" ")[0] ?? "", "base64")),
    );
    before = after;
    sent.push({ ...drawn, address, user, protocol, isNarrowed });
  }
  await member.stop("SIGTERM");

  const lines = Map.groupBy(readLines(path), ({ address }) => address);
  const seen = new Set<string>();
  for (const { name, request, read, write, isExact, address, user, protocol, isNarrowed } of sent) {
    const own = lines.get(address) ?? [];
    const context = `SEED=${seed}: ${name} ${JSON.stringify(request)} by "${user}" over ${protocol}: ${JSON.stringify(own)}`;
    const isExcluded = isNarrowed && user === "app";
    const needsLine = !isExcluded && (!isNarrowed || [...read, ...write].some(isAudited));
    if (needsLine || isExcluded || isExact) expect(own.length, context).toBe(Number(needsLine));
    seen.add(isExcluded ? "excluded" : (own[0]?.outcome ?? "narrowed"));
    for (const line of own) {
      expect([line.method, line.user], context).toEqual([name, user]);
      const missing = [
        ...read.filter((key) => !covers(line.read, key)),
        ...write.filter((key) => !covers(line.write, key)),
      ];
      expect(missing.map(String), context).toEqual([]);
      if (read.some((key) => key.indexOf("/app/s/") === 0)) expect(isFoundUnder("/app/s/", line), context).toBe(true);
    }
  }
  expect([...seen]).toEqual(expect.arrayContaining(["OK", "Unauthenticated", "excluded", "narrowed"]));
  const text = readFileSync(path, "utf8");
  for (const secret of [password, valueMark, ...Object.values(tokens)].flatMap((one) => [one, base64(one)]))
    expect(text.includes(secret), `SEED=${seed}: the log has ${secret}`).toBe(false);
});
