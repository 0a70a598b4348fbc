// Three members live through 400 days in one process each. Heartbeats every 100 ms would take days to simulate, so they
// are three hours apart here, and the members' fixed housekeeping timers fire only that often. All other timers are exact.
import { JwtTokens, SimpleTokens } from "@quorate/auth";
import type { Clock, Logger, MemberId } from "@quorate/common";
import { silentLogger } from "@quorate/common";
import type { MemberOptions } from "@quorate/server";
import { SimArchive } from "../sim-archive.js";
import { SimMember } from "../sim-member.js";
import { SimWorld } from "../sim-world.js";
import type { Caller } from "../call.js";
import { SimFailure } from "../sim-failure.js";
import { Trace } from "../trace.js";

const hourMs = 3_600_000;
export const dayMs = 24 * hourMs;
export const tickMs = 3 * hourMs;
/** Tokens, history and backups are all kept for longer than Node's timers can wait. */
export const keptMs = 30 * dayMs;
export const scrubIntervalMs = 26 * dayMs;

/** From the store's flush to the scrubber's look at its schedule. */
const housekeeping = { fromMs: 50, toMs: 300_000 };
const setting = {
  members: 3,
  snapshotCount: 100,
  catchUpEntries: 50,
  messageBytesMax: 1e6,
  driftMax: 0,
  watchers: 0,
  delayMsMax: 2,
  syncMs: 2,
};
const options: Partial<MemberOptions> = {
  tickMs,
  requestTimeoutMs: 25 * tickMs,
  watchProgressMs: 26 * dayMs,
  integrity: { scrubIntervalMs, isAutoRepairOn: true, repairsMax: 3 },
  maintenance: {
    autoCompaction: { mode: "periodic", retentionMs: keptMs },
    corruptCheckMs: 26 * dayMs,
    compactHashCheckMs: dayMs,
    downgradeCheckMs: dayMs,
  },
};

type Codec<Message> = Readonly<{ encode(message: Partial<Message>): Uint8Array; decode(bytes: Uint8Array): Message }>;

export class LongLife {
  readonly world: SimWorld;
  readonly archive: SimArchive;
  /** When each lease with a key has expired, in true time. */
  readonly expiredAtMs = new Map<bigint, number>();
  /** How often the members have logged each message, as "LEVEL: MESSAGE". */
  readonly logged = new Map<string, number>();
  starts = 0;

  constructor(seed: number, tokens: "simple" | "jwt") {
    this.archive = new SimArchive(seed, {
      lagMaxMs: 10 * hourMs,
      baseEveryMs: 5 * dayMs,
      retention: { ageMs: keptMs, count: 0 },
    });
    this.archive.isFailing = false;
    const count = (level: string) => (message: string) =>
      void this.logged.set(`${level}: ${message}`, (this.logged.get(`${level}: ${message}`) ?? 0) + 1);
    const logger: Logger = { ...silentLogger, info: count("info"), warn: count("warn"), error: count("error") };
    const secret = { privateKey: Buffer.from("the members' shared secret") };
    this.world = new SimWorld({
      seed,
      setting,
      trace: new Trace(),
      leases: { expired: (lease, atMs) => void this.expiredAtMs.set(lease, atMs) },
      open: (world, given, witness, ports) => {
        this.starts++;
        const backup = this.archive.portsOf({ ...world, clock: { ...world.clock } }); // Uploads keep their speed.
        slowDownHousekeeping(world.clock);
        return SimMember.open(world, { ...given, ...options }, witness, {
          ...ports,
          ...backup,
          logger,
          tokens:
            tokens === "jwt"
              ? new JwtTokens({ method: "HS256", ttlMs: keptMs }, secret, world)
              : new SimpleTokens({ ttlMs: keptMs }, world),
        });
      },
    });
  }

  /** Makes a call, and lets time pass until it ends. @returns the response, or the error's message. */
  async attempt<Request, Response>(
    at: MemberId,
    [method, requests, responses]: readonly [string, Codec<Request>, Codec<Response>],
    request: Partial<Request>,
    caller?: Caller,
  ): Promise<Response | string> {
    const { promise, resolve } = Promise.withResolvers<Response | string>();
    this.world.unary(
      at,
      `/etcdserverpb.${method}`,
      requests.encode(request),
      (end) =>
        resolve("message" in end ? responses.decode(end.message) : "status" in end ? end.status.message : end.silence),
      { timeoutMs: dayMs, ...(caller && { caller }) },
    );
    return this.world.cluster.finished(promise, 2 * dayMs);
  }

  /** As `attempt`. @throws SimFailure if the call fails. */
  async call<Request, Response>(
    at: MemberId,
    method: readonly [string, Codec<Request>, Codec<Response>],
    request: Partial<Request>,
  ): Promise<Response> {
    const response = await this.attempt(at, method, request);
    if (typeof response !== "string") return response;
    throw new SimFailure("a healthy member serves", `${method[0]} on day ${this.world.nowMs() / dayMs}: ${response}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.world.cluster.dispose().finally(this.archive.close);
  }
}

/** Changes the clock itself, because the simulated process shares it with all its ports. */
function slowDownHousekeeping(clock: Clock): void {
  const after = clock.after.bind(clock);
  clock.after = (delayMs, run) =>
    after(delayMs >= housekeeping.fromMs && delayMs < housekeeping.toMs ? tickMs : delayMs, run);
}
