import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MemberId } from "@quorate/common";
import * as proto from "@quorate/proto";
import { expect, it, onTestFinished } from "vitest";
import { dayMs, keptMs, LongLife, scrubIntervalMs, tickMs } from "../src/aging/long-life.js";
import { latin1 } from "../src/truth.js";
import { bytesOf } from "../src/wire.js";

const put = ["KV/Put", proto.PutRequest, proto.PutResponse] as const;
const range = ["KV/Range", proto.RangeRequest, proto.RangeResponse] as const;
const grant = ["Lease/LeaseGrant", proto.LeaseGrantRequest, proto.LeaseGrantResponse] as const;
const timeToLive = ["Lease/LeaseTimeToLive", proto.LeaseTimeToLiveRequest, proto.LeaseTimeToLiveResponse] as const;
const moveLeader = ["Maintenance/MoveLeader", proto.MoveLeaderRequest, proto.MoveLeaderResponse] as const;
const hashKv = ["Maintenance/HashKV", proto.HashKVRequest, proto.HashKVResponse] as const;
const addUser = ["Auth/UserAdd", proto.AuthUserAddRequest, proto.AuthUserAddResponse] as const;
const grantRole = ["Auth/UserGrantRole", proto.AuthUserGrantRoleRequest, proto.AuthUserGrantRoleResponse] as const;
const enableAuth = ["Auth/AuthEnable", proto.AuthEnableRequest, proto.AuthEnableResponse] as const;
const login = ["Auth/Authenticate", proto.AuthenticateRequest, proto.AuthenticateResponse] as const;

const days = 400;
const [first, second, third] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const credentials = { name: "root", password: "a password" };
/** In days, by lease ID. */
const expiring = new Map([
  [1n, 25],
  [2n, 50],
  [3n, 365],
]);
const [renewed, longest] = [4n, 5n];
/** By day: whose wall clock jumps, and by how many days. */
const jumps: Readonly<Record<number, readonly ["leader" | "all", number]>> = {
  70: ["leader", 365],
  72: ["leader", -365],
  170: ["all", -40],
  172: ["all", 40],
  270: ["all", 3650],
  272: ["all", -3650],
};
const leaderMoves = [100, 200, 300];

/** Opens the streams that last for the whole run. */
function openStreams({ world }: LongLife) {
  const seen = { values: [] as string[], renewals: 0, ends: 0 };
  const ended = (): void => void seen.ends++;
  const watch = world.stream(second, "/etcdserverpb.Watch/Watch", {
    message: (bytes) =>
      seen.values.push(...proto.WatchResponse.decode(bytes).events.map(({ kv }) => latin1(kv?.value ?? bytesOf("")))),
    ended,
  });
  const value = proto.WatchCreateRequest.create({ key: bytesOf("day"), progressNotify: true });
  watch.write(proto.WatchRequest.encode({ requestUnion: { kind: "createRequest", value } }));
  const keepAlive = world.stream(third, "/etcdserverpb.Lease/LeaseKeepAlive", {
    message: (bytes) => {
      if (proto.LeaseKeepAliveResponse.decode(bytes).TTL > 0n) seen.renewals++;
    },
    ended,
  });
  return { seen, renew: () => keepAlive.write(proto.LeaseKeepAliveRequest.encode({ ID: renewed })) };
}

it.each(["simple", "jwt"] as const)(
  "serves for 400 days without a restart, with %s tokens",
  { timeout: 1_800_000 },
  async (kind) => {
    await using life = new LongLife(Number(process.env.SEED ?? 1), kind);
    const { world, archive } = life;
    const { cluster } = world;
    await world.found(10 * dayMs);
    await life.call(first, addUser, credentials);
    await life.call(first, grantRole, { user: "root", role: "root" });
    await life.call(first, enableAuth, {});
    const grantedMs = world.nowMs();
    const ttls = [
      ...[...expiring].map(([ID, ttl]) => [ID, (ttl * dayMs) / 1000] as const),
      [renewed, 7 * 86_400],
      [longest, 9e9],
    ] as const;
    for (const [ID, seconds] of ttls) {
      await life.call(first, grant, { ID, TTL: BigInt(seconds) });
      await life.call(first, put, { key: bytesOf(`lease ${ID}`), lease: ID });
    }
    const logIn = async () => ({ token: (await life.call(first, login, credentials)).token });
    const [used, idle, forgotten] = [await logIn(), await logIn(), await logIn()];
    const isValid = async (caller: typeof used): Promise<boolean> => {
      const response = await life.attempt(second, range, { key: bytesOf("day") }, caller);
      if (typeof response === "string") expect(response).toBe("etcdserver: invalid auth token");
      return typeof response !== "string";
    };
    const { seen, renew } = openStreams(life);
    const revisions: bigint[] = [];
    const objectCounts: number[] = [];

    for (let day = 0; day < days; day++) {
      const on = `day ${day}`;
      await cluster.advance(Math.max(0, grantedMs + (day + 0.5) * dayMs - world.nowMs()));
      const leader = world.leader() as MemberId;
      const [whose, byDays = 0] = jumps[day] ?? [];
      for (const id of whose === "all" ? cluster.members : [leader]) cluster.machine(id).life?.jumpWall(byDays * dayMs);
      if (leaderMoves.includes(day)) await life.call(leader, moveLeader, { targetID: (leader % 3n) + 1n });

      const { header } = await life.call(world.pick(day), put, { key: bytesOf("day"), value: bytesOf(on) });
      revisions.push(header?.revision ?? 0n);
      const read = (ago: number) =>
        life.attempt(world.pick(day + 1), range, { key: bytesOf("day"), revision: revisions[day - ago] ?? 0n });
      for (const ago of [0, Math.min(day, 29)])
        expect(await read(ago), on).toMatchObject({ kvs: [{ version: BigInt(day - ago + 1) }] });
      if (day >= 33) expect(await read(33), on).toBe("etcdserver: mvcc: required revision has been compacted");
      renew();

      // A simple token lasts for 30 days from its last use, and a JWT from its issue.
      if (day % 20 === 0) expect(await isValid(used), on).toBe(kind === "simple" || day < 30);
      if (day === 29) expect(await isValid(idle), on).toBe(true);
      if (day === 30) expect(await isValid(forgotten), on).toBe(false);
      if (day % 50 === 49) expect(await isValid(await logIn()), on).toBe(true);

      for (const ago of [2, 29])
        if (day > 30 && day % 2 === 1)
          expect(await archive.covers(Number(revisions[day - ago])), `${on}, ${ago} ago`).toBe(true);
      objectCounts.push(archive.objectCount);
    }
    await cluster.advance(dayMs);

    expect(world.nowMs()).toBeGreaterThan(days * dayMs);
    expect([life.starts, world.truth.elections]).toEqual([3, 1 + leaderMoves.length]);
    expect(seen).toEqual({ values: revisions.map((_, day) => `day ${day}`), renewals: days, ends: 0 });

    // Each new leader adds an election timeout to a lease, and the time since its last checkpoint.
    const slackMs = (leaderMoves.length + 1) * 12 * tickMs;
    expect([...life.expiredAtMs.keys()]).toEqual([...expiring.keys()]);
    for (const [id, ttl] of expiring) {
      const lateMs = Number(life.expiredAtMs.get(id)) - grantedMs - ttl * dayMs;
      expect(lateMs).toBeGreaterThanOrEqual(0);
      expect(lateMs).toBeLessThan(slackMs);
    }
    const { TTL } = await life.call(first, timeToLive, { ID: longest });
    expect(Math.abs((9e9 - Number(TTL)) * 1000 - (world.nowMs() - grantedMs))).toBeLessThan(slackMs);

    expect(life.logged.get("info: finished scrub")).toBeGreaterThanOrEqual(
      3 * Math.floor((days * dayMs) / scrubIntervalMs - 3),
    );
    expect([...life.logged.keys()].filter((line) => !line.startsWith("info"))).toEqual([]);

    expect(await archive.covers(Number(revisions[days - keptMs / dayMs - 15]))).toBe(false);
    expect(Math.max(...objectCounts.slice(-30))).toBeLessThanOrEqual(1.2 * Math.max(...objectCounts.slice(40, 70)));
    const hashes = [];
    for (const id of cluster.members) hashes.push((await life.call(id, hashKv, {})).hash);
    expect(new Set(hashes).size).toBe(1);
    const directory = mkdtempSync(join(tmpdir(), "quorate-sim-restore-"));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    await archive.verify(directory, hashes[0] as number);
  },
);
