// An archive in memory, and a state machine whose state is the list of its requests.
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LogIndex, Term } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { ModelStore, openModelStore } from "@quorate/tests-harness";
import {
  ArchiveWriter,
  type Mark,
  type ObjectStore,
  planRestore,
  readCatalog,
  restorePoint,
  StoreError,
  type Target,
  verifyArchive,
  verifyTimeline,
  type WriterOptions,
} from "../../src/index.js";
import type { OpenReplica } from "../../src/restore/replica.js";

/** The model store, as its own `ObjectStore`. */
export class MemoryStore extends ModelStore implements ObjectStore {
  /** Changes beyond this many fail. */
  changesLeft = Number.POSITIVE_INFINITY;
  override fault: ModelStore["fault"] = ({ operation }) =>
    (operation === "put" || operation === "delete") && this.changesLeft-- <= 0 ? "unreachable" : undefined;
  readonly #port = openModelStore(this, StoreError);
  readonly put = this.#port.put;
  readonly get = this.#port.get;
  readonly has = this.#port.has;
  readonly sizeOf = this.#port.sizeOf;
  readonly list = this.#port.list;
  readonly delete = this.#port.delete;
}

const hashOf = (requests: readonly string[]): number =>
  createHash("sha256").update(requests.join()).digest().readUInt32BE();

/** Entry N is the request `${label}N`, makes revision N, and is applied at second `startSeconds` + N. */
export class History {
  nowMs = 0;
  monotonicMs = 0;
  readonly store: MemoryStore;
  readonly #label: string;
  readonly #startSeconds: number;

  constructor(store: MemoryStore, label = "a", startSeconds = 0) {
    this.store = store;
    this.#label = label;
    this.#startSeconds = startSeconds;
  }

  stateAt = (index: number): string[] => Array.from({ length: index }, (_, n) => `${this.#label}${n + 1}`);
  entry = (index: number): Entry => ({
    index: index as LogIndex,
    term: 2 as Term,
    kind: "normal",
    data: Buffer.from(`${this.#label}${index}`),
  });
  mark = (index: number): Mark => ({ index, revision: index, timeMs: (this.#startSeconds + index) * 1000 });

  open(options: Partial<WriterOptions> = {}): Promise<ArchiveWriter> {
    const defaults = { store: this.store, key: undefined, cluster: 0xc1n, minLeaseTtlSeconds: 2, entryAt: this.entry };
    return ArchiveWriter.open(
      { ...defaults, ...options },
      { clock: { wallMs: () => this.nowMs, monotonicMs: () => this.monotonicMs } },
    );
  }

  async append(writer: ArchiveWriter, first: number, last: number): Promise<string> {
    const indexes = Array.from({ length: last - first + 1 }, (_, n) => first + n);
    return (await writer.append({ entries: indexes.map(this.entry), marks: indexes.map(this.mark) })).name;
  }

  async base(writer: ArchiveWriter, index: number, state = this.stateAt(index)): Promise<string> {
    const hash = { revision: index, compactRevision: undefined, hash: hashOf(this.stateAt(index)) };
    return (await writer.writeBase({ ...this.mark(index), chunks: [Buffer.from(JSON.stringify(state))], hash })).name;
  }
}

const openReplica: OpenReplica = (path) => {
  const requests = JSON.parse(readFileSync(path, "utf8")) as string[];
  return {
    get revision() {
      return requests.length;
    },
    get index() {
      return requests.length;
    },
    isFull: false,
    apply: ({ data }) => void requests.push(Buffer.from(data).toString()),
    settle: async () => {},
    hashKv: async (revision) => ({ revision, compactRevision: undefined, hash: hashOf(requests.slice(0, revision)) }),
    tablesDigest: () => "",
    close: async () => writeFileSync(path, JSON.stringify(requests)),
  };
};

async function inDirectory<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-archive-"));
  return work(directory).finally(() => rmSync(directory, { recursive: true }));
}

export async function restore(
  store: ObjectStore,
  target: Target = { kind: "latest" },
  timeline?: string,
): Promise<string[]> {
  const archive = { store, key: undefined };
  const plan = await planRestore(archive, await readCatalog(archive), target, timeline);
  return inDirectory(async (directory) =>
    JSON.parse(readFileSync((await restorePoint(archive, { plan, directory }, { openReplica })).path, "utf8")),
  );
}

export async function verifyAll(
  store: ObjectStore,
  timelineId?: string,
  onProgress?: (share: number) => void,
  acceptsDamage = false,
) {
  const archive = { store, key: undefined };
  const catalog = await readCatalog(archive);
  const ports = { openReplica, onProgress: (_: unknown, fraction: number) => onProgress?.(fraction) };
  return inDirectory((directory) => verifyArchive(archive, { catalog, timelineId, directory, acceptsDamage }, ports));
}

/** @returns each problem with the revision of its last good point. */
export async function verify(store: ObjectStore): Promise<[string, number | undefined][]> {
  const archive = { store, key: undefined };
  const problems = [];
  for (const timeline of await readCatalog(archive)) {
    problems.push(
      ...(await inDirectory((directory) => verifyTimeline(archive, { timeline, directory }, { openReplica }))).problems,
    );
  }
  return problems.map(({ error, lastGood }) => [error.message, lastGood?.revision]);
}
