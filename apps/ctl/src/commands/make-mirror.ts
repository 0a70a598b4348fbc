import { ClientError, prefix, type Rpc, rpcs, type WatchEvent } from "@quorate/client";
import { splitEndpoints } from "@quorate/client/internal";
import { prefixEnd } from "@quorate/common/internal";
import type { KeyValue, RequestOp } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { noTimeout, type Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { argumentBytes } from "../cli/argument-bytes.js";
import { type CommandContext, defineCommand } from "../cli/command.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";
import type { GlobalValues } from "../cli/global-flags.js";
import { Progress } from "../output/progress.js";
import type { ProcessIo } from "../process-io.js";
import { badArguments } from "./message-forms.js";

const pageKeys = 1_000n;
const concurrentPuts = 32;
/** Fewer puts overlap if they are large, so that they do not flood the destination or the link to it. */
const concurrentBytes = 4_194_304;
const reportEveryMs = 30_000;

const mirrorFlags = {
  prefix: { kind: "string", help: "mirror only keys with this prefix" },
  rev: { kind: "int", help: "mirror only changes from this revision onward" },
  "max-txn-ops": { kind: "uint", default: 128n, help: "maximum operations per transaction (0: no limit)" },
  "dest-prefix": { kind: "string", help: "prefix that replaces --prefix at the destination" },
  "no-dest-prefix": { kind: "bool", help: "strip --prefix from keys at the destination" },
  "dest-cert": { kind: "string", help: "TLS client certificate file for the destination" },
  "dest-key": { kind: "string", help: "private key file for --dest-cert" },
  "dest-cacert": { kind: "string", help: "CA bundle for verifying the destination's certificates" },
  "dest-insecure-transport": { kind: "bool", default: true, help: "disable TLS for a destination without a scheme" },
  "dest-user": { kind: "string", help: "name[:password] at the destination" },
  "dest-password": { kind: "string", help: "password at the destination; --dest-user is then the name alone" },
} as const satisfies FlagTable;

type MirrorValues = FlagValues<typeof mirrorFlags>;

export const makeMirror = defineCommand({
  name: "make-mirror",
  usage: "[options] <destination>",
  short: "Makes a mirror at the destination etcd cluster",
  long: `Copies all keys to another cluster, then every change, until it fails or is interrupted. The number of keys that were copied is printed every
30 seconds. Leases are not copied. Once a cluster has responded, the command waits for it through outages.`,
  group: "Utility commands",
  flags: mirrorFlags,
  async run(context) {
    const { flags, args } = context;
    const [destination = ""] = args;
    if (args.length !== 1) throw badArguments("make-mirror takes one destination argument");
    const login = await readDestinationLogin(flags, context.io);
    const from = await context.connect();
    const to = await context.connectTo({ ...destinationOf(destination, flags), ...login });
    if (flags["no-dest-prefix"] && flags["dest-prefix"] !== "") {
      throw badArguments("`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    }
    const mirror = new Mirror(from, to, flags);
    reportCountPeriodically(mirror, context);
    const progress = new Progress(context.io);
    progress.showPeriodically(() => `${mirror.copied} keys copied`);
    await mirror.run().finally(() => progress.end());
    return undefined;
  },
});

/** Translates the --dest-* flags into global flags. Unset files are omitted, because an empty file name is an error. */
function destinationOf(endpoint: string, flags: MirrorValues): Partial<GlobalValues> {
  const files = { cert: flags["dest-cert"], key: flags["dest-key"], cacert: flags["dest-cacert"] };
  return {
    ...Object.fromEntries(Object.entries(files).filter(([, file]) => file !== "")),
    endpoints: splitEndpoints(endpoint),
    "insecure-transport": flags["dest-insecure-transport"],
    "auth-jwt-token": "",
  };
}

/** As in etcdctl, the destination's password has its own prompt, which comes before that of the source. */
async function readDestinationLogin(
  flags: MirrorValues,
  io: ProcessIo,
): Promise<Pick<GlobalValues, "user" | "password">> {
  const { "dest-user": user, "dest-password": password } = flags;
  if (user === "" || password !== "" || user.includes(":")) return { user, password };
  return { user: `${user}:${await io.prompt("Destination Password: ", { isSecret: true })}`, password };
}

function reportCountPeriodically(mirror: Mirror, context: CommandContext<FlagTable>): void {
  context.io.clock.after(reportEveryMs, () => {
    context.printText((page) => page.line(String(mirror.copied)));
    reportCountPeriodically(mirror, context);
  });
}

/** Copies from one cluster to another. */
class Mirror {
  readonly #from: Session;
  readonly #to: Session;
  readonly #prefix: Uint8Array;
  readonly #newPrefix: Uint8Array;
  readonly #operationsMax: number;
  readonly #startRevision: bigint;
  /** The sessions whose cluster has responded at least once. Later requests to them have no timeout. */
  readonly #respondedSessions = new Set<Session>();
  #copied = 0;

  constructor(from: Session, to: Session, flags: MirrorValues) {
    this.#from = from;
    this.#to = to;
    this.#prefix = argumentBytes(flags.prefix);
    const isSame = flags["dest-prefix"] === "" && !flags["no-dest-prefix"];
    this.#newPrefix = isSame ? this.#prefix : argumentBytes(flags["dest-prefix"]);
    this.#operationsMax = flags["max-txn-ops"] === 0n ? Number.POSITIVE_INFINITY : Number(flags["max-txn-ops"]);
    this.#startRevision = flags.rev;
  }

  /** Keys that were written or deleted at the destination. */
  get copied(): number {
    return this.#copied;
  }

  /**
   * Copies the keys, unless --rev is given, and then each change until an error. @throws ClientError, CommandFailure
   */
  async run(): Promise<void> {
    const start = this.#startRevision > 1n ? this.#startRevision : (await this.#copyAll()) + 1n;
    const watch = this.#from.client.bytes.watch(prefix(this.#prefix), { startRevision: start });
    try {
      for await (const batch of watch.batches()) await this.#copyChanges(batch.events);
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw this.#from.explainNoResponse(error);
      throw new CommandFailure(ExitCode.Error, "etcdserver: mvcc: required revision has been compacted");
    }
  }

  /** Copies the current keys. @returns the revision at which they were read. */
  async #copyAll(): Promise<bigint> {
    const hasAll = this.#prefix.length === 0;
    const rangeEnd = hasAll ? Uint8Array.of(0) : prefixEnd(this.#prefix);
    let key: Uint8Array = hasAll ? Uint8Array.of(0) : this.#prefix;
    let revision = 0n;
    for (;;) {
      const request = { key, rangeEnd, revision, limit: pageKeys };
      const response = await this.#call(this.#from, rpcs.range, request);
      if (revision === 0n) revision = response.header?.revision ?? 0n;
      await this.#copyPairs(response.kvs);
      const last = response.kvs.at(-1);
      if (!response.more || last === undefined) return revision;
      key = Buffer.concat([last.key, Buffer.of(0)]);
    }
  }

  /** Each key gets a revision of its own, as with etcdctl. The puts overlap, so that they share round trips and syncs. */
  async #copyPairs(pairs: readonly KeyValue[]): Promise<void> {
    // The first put goes alone. It has a timeout, which could expire on a slow link if others shared it.
    const alone = this.#respondedSessions.has(this.#to) ? 0 : 1;
    await this.#putEach(pairs.slice(0, alone));
    // The writers share a generator, so the first one that fails ends it for all.
    const remaining = (function* () {
      yield* pairs.slice(alone);
    })();
    const largestBytes = Math.max(1, ...pairs.map(({ key, value }) => key.length + value.length));
    const writers = Math.min(concurrentPuts, Math.ceil(concurrentBytes / largestBytes));
    await Promise.all(Array.from({ length: writers }, () => this.#putEach(remaining)));
  }

  async #putEach(pairs: Iterable<KeyValue>): Promise<void> {
    for (const { key, value } of pairs) {
      await this.#call(this.#to, rpcs.put, { key: this.#renamed(key), value });
      this.#copied += 1;
    }
  }

  /** Writes the changes of each revision in one transaction, or in several if they exceed --max-txn-ops. */
  async #copyChanges(events: readonly WatchEvent<Uint8Array, Uint8Array>[]): Promise<void> {
    let operations: RequestOp[] = [];
    let revision: bigint | undefined;
    for (const event of events) {
      const isNextRevision = revision !== undefined && event.revision > revision;
      if (isNextRevision || operations.length === this.#operationsMax) operations = await this.#commit(operations);
      revision = event.revision;
      operations.push(this.#operationOf(event));
    }
    await this.#commit(operations);
  }

  /** Writes the operations in one transaction. @returns an empty list for the operations of the next one. */
  async #commit(success: RequestOp[]): Promise<RequestOp[]> {
    if (success.length > 0) {
      await this.#call(this.#to, rpcs.txn, { success });
      this.#copied += success.length;
    }
    return [];
  }

  async #call<Request, Response>(
    session: Session,
    rpc: Rpc<Request, Response>,
    request: Partial<Request>,
  ): Promise<Response> {
    const timeoutMs = this.#respondedSessions.has(session) ? noTimeout : undefined;
    // Retrying a write is safe, assuming that the mirror is the only writer at the destination.
    const response = await session.call(rpc, request, { timeoutMs, retryWrites: "always" });
    this.#respondedSessions.add(session);
    return response;
  }

  #operationOf(event: WatchEvent<Uint8Array, Uint8Array>): RequestOp {
    const key = this.#renamed(event.key);
    if (event.type === "delete") return deletion(key);
    const put = { key, value: event.entry.value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    return { request: { kind: "requestPut", value: put } };
  }

  #renamed(key: Uint8Array): Uint8Array {
    return Buffer.concat([this.#newPrefix, key.subarray(this.#prefix.length)]);
  }
}

function deletion(key: Uint8Array): RequestOp {
  return { request: { kind: "requestDeleteRange", value: { key, rangeEnd: new Uint8Array(), prevKv: false } } };
}
