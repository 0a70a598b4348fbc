import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AuthStore, SimpleTokens } from "@quorate/auth";
import { awaitSteps, type ClusterId, type LogIndex, type MemberId, RealClock, type Term } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import { confStateOf } from "@quorate/datadir/internal";
import { Lessor } from "@quorate/lease";
import type { MvccOptions } from "@quorate/mvcc";
import { openMemberStore } from "@quorate/mvcc/internal";
import { InternalRaftRequest } from "@quorate/proto";
import { type Entry, MemoryLog, RaftNode } from "@quorate/raft";
import { expect, onTestFinished } from "vitest";
import {
  type ApplyContext,
  applyConfChange,
  applyRequest,
  encodeMemberChange,
  type KvOutcome,
  loadState,
  type MemberChange,
  type MemberState,
  viewEntry,
} from "../../src/index.js";

type Sparse<T> = T extends Uint8Array ? T : { readonly [Name in keyof T]?: Sparse<T[Name]> };
export type Request = Sparse<InternalRaftRequest>;
export const clock = new RealClock();

/** A path that does not exist yet, and is removed after the test. */
export function scratchPath(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-state-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "db");
}

export function memberRecord(id: bigint, isLearner = false): MemberRecord {
  return { id: id as MemberId, name: "", peerURLs: [`http://m${id}:2380`], clientURLs: [], isLearner };
}

/** The replicated state on a database. Its methods return "done" or the code of the refusal. */
export class TestState {
  readonly path: string;
  readonly state: MemberState;
  /** The requests that were applied. */
  readonly log: Entry[] = [];
  readonly raft = new RaftNode(
    {
      id: 1n as MemberId,
      start: { kind: "restart", hardState: undefined, confState: confStateOf([memberRecord(1n)]) },
    },
    { random: { integer: () => 0 }, log: new MemoryLog() },
  );

  constructor({ path = scratchPath(), ...options }: Partial<MvccOptions> = {}) {
    const mvcc = openMemberStore(
      { path, storeThread: false, ...options },
      { fatal: (error) => expect.unreachable(error.message) },
    );
    onTestFinished(() => mvcc.close());
    const auth = new AuthStore({ tokens: new SimpleTokens({}, { clock }) });
    this.path = path;
    this.state = loadState({ cluster: 7n as ClusterId, member: 1n as MemberId, mvcc, lessor: new Lessor(), auth });
  }

  async apply(request: Request | Uint8Array, given: Partial<ApplyContext> = {}): Promise<string> {
    const context = { ...this.#nextContext(), ...given };
    const { index, term } = context;
    const data =
      request instanceof Uint8Array
        ? request
        : InternalRaftRequest.encode({ header: { ID: 1n }, ...request } as InternalRaftRequest);
    this.log.push({ kind: "normal", index, term, data });
    const result = applyRequest(this.state, data, viewEntry(data), context);
    const outcome = "kind" in result ? result : await awaitSteps(result);
    if (outcome.kind === "refused") this.state.mvcc.markApplied({ index, term });
    return codeOf(outcome);
  }

  async mustApply(...requests: (Request | Uint8Array)[]): Promise<void> {
    for (const request of requests) expect(await this.apply(request)).toBe("done");
  }

  change(change: MemberChange): string {
    return codeOf(applyConfChange(this.state, this.raft, encodeMemberChange(change), this.#nextContext()));
  }

  add(record: MemberRecord): string {
    return this.change({ kind: "add", record, learnersMax: 1 });
  }

  #nextContext(): ApplyContext {
    const index = (this.state.mvcc.applied.index + 1) as LogIndex;
    return { index, term: 2 as Term, nowMs: 0, isAwaited: false, identity: undefined, isReplay: false };
  }
}

const codeOf = (outcome: KvOutcome): string => (outcome.kind === "done" ? "done" : outcome.fault.code);

/** Enables authentication. The user ann may write the key "a", but not read it. */
export const authSetup: readonly Request[] = [
  { authUserAdd: { name: "root", hashedPassword: btoa("hash of root") } },
  { authUserGrantRole: { user: "root", role: "root" } },
  { authRoleAdd: { name: "writer" } },
  { authRoleGrantPermission: { name: "writer", perm: { permType: 1, key: Buffer.from("a") } } },
  { authUserAdd: { name: "ann", options: { noPassword: true } } },
  { authUserGrantRole: { user: "ann", role: "writer" } },
  { authEnable: {} },
];
