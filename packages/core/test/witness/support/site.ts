// Two real claim keepers and a model store. The test plays Raft, the policy and the network.
import { type MemberId, silentLogger } from "@quorate/common";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { settled } from "@quorate/testkit/internal";
import { encodePeerRequest, PeerRequestKind, PeerRequests } from "../../../src/peers/peer-requests.js";
import { OtherMembers } from "../../../src/peers/other-members.js";
import { ClaimKeeper } from "../../../src/witness/claim-keeper.js";
import type { ClaimIntent } from "../../../src/witness/claims.js";
import { encodeRecord, recordName } from "../../../src/witness/record-format.js";
import { MemoryWitness } from "../../support/memory-witness.js";

export const [idA, idB] = [0xan as MemberId, 0xbn as MemberId];
export const address = { url: "s3://bucket/prefix", id: "5f".repeat(16) };
export const nameOf = (number: number): string => recordName(address.id, number);

/** Stores a record as a member would that the test does not run. */
export function putRecord(store: MemoryWitness, number: number, fields = {}): void {
  const record = { witness: address.id, number, term: 2, position: { term: 2, index: 10 }, members: [idA, idB] };
  const writer = { cluster: 7n, member: idA } as never;
  store.objects.set(nameOf(number), encodeRecord({ ...record, timeMs: 1000 + number, ...fields }, writer));
}

class ScriptedRaft {
  readonly id: MemberId;
  role = "follower";
  leader: MemberId | undefined = idA;
  term = 2;
  commit = 10;
  peerMatch = 10;
  lastStored = { term: 2, index: 10 };
  confState = { voters: [idA, idB] };
  isOwnVoteStored = true;
  isActingAlone = false;
  readonly inputs: object[] = [];

  constructor(id: MemberId) {
    this.id = id;
  }

  get isLeader(): boolean {
    return this.role === "leader";
  }

  status() {
    const matches = this.isLeader ? [this.lastStored.index, this.peerMatch] : [];
    return { ...this, progress: matches.map((match) => ({ match, isLearner: false })) };
  }

  step(input: { kind: string }): void {
    this.inputs.push(input);
    if (input.kind === "campaign")
      Object.assign(this, { role: "candidate", term: this.term + 1, isOwnVoteStored: false });
    else this.isActingAlone = input.kind === "act-alone";
  }
}

export class SiteMember {
  readonly raft: ScriptedRaft;
  readonly questions = new PeerRequests();
  readonly membership: { witness: typeof address | undefined } = { witness: address };
  readonly voteDelay = { remainingMs: 0 };
  readonly progress = { applied: { index: 10 } };
  readonly logs: [level: string, message: string, fields: object][] = [];
  /** What the keeper has told the rest of the member. */
  readonly told: string[] = [];
  readonly spans: object[] = [];
  readonly keeper: ClaimKeeper;
  wish: ClaimIntent = "rest";
  /** Like a member of the previous release, it does not read objects back. */
  store: MemoryWitness;
  openStores = 0;
  isDiskFull = false;

  constructor(site: Site, id: MemberId, store: MemoryWitness) {
    const { clock, random } = site;
    const peerId = id === idA ? idB : idA;
    const peer = (): SiteMember => (id === idA ? site.b : site.a);
    const self = this;
    this.store = store;
    this.raft = new ScriptedRaft(id);
    const network = {
      ask: (_: MemberId, request: Uint8Array, { timeoutMs }: { timeoutMs: number }) =>
        new Promise((resolve, reject) => {
          clock.after(timeoutMs, () => reject(new Error("timeout")));
          if (site.isLinked && !site.losesQuestions) peer().questions.handle(id, request).then(resolve, reject);
        }),
    };
    const state = { member: id, cluster: 7n, membership: this.membership };
    const parts = {
      state,
      raft: this.raft,
      log: { lastIndex: 10, term: () => 2 },
      progress: this.progress,
      voteDelay: this.voteDelay,
      inputQueue: { push: ({ kind }: { kind: string }) => this.told.push(kind), stepNow: () => this.told.push("step") },
      machine: {
        get claimIntent() {
          return self.wish;
        },
        get peers() {
          return [
            { id: 0xcn, grade: "good" },
            { id: peerId, grade: site.isLinked ? "good" : "cut" },
          ];
        },
      },
      otherMembers: new OtherMembers(state as never, { clock, network: network as never }),
      peerRequests: this.questions,
      files: {
        read: () => site.notes.get(id),
        write: async (_: string, text: string) => {
          if (this.isDiskFull) throw new Error("ENOSPC");
          site.notes.set(id, text);
        },
      },
      claimed: (term: number) => this.told.push(`claimed ${term}`),
      releasing: () => this.told.push("releasing"),
    };
    const log = (level: string) => (message: string, fields: object) => this.logs.push([level, message, fields]);
    const startSpan = (name: string, { root, attributes }: { root: boolean; attributes: object }) => ({
      setAttribute: (key: string, value: string) => ({
        end: () => this.spans.push({ name, root, ...attributes, [key]: value }),
      }),
    });
    const ports = {
      clock,
      random,
      logger: { ...silentLogger, info: log("info"), warn: log("warn") },
      tracer: { startSpan },
      turn: (run: () => void) => clock.after(0, run),
      openWitness: () => {
        this.openStores++;
        // The store can change under a running member, as by a change of a DNS name.
        const forward =
          (method: "read" | "create" | "replace" | "identify") =>
          (...given: unknown[]) =>
            (this.store.open(id)[method] as (...given: unknown[]) => unknown)(...given);
        const close = () => this.openStores--;
        const identify = forward("identify");
        return { read: forward("read"), create: forward("create"), replace: forward("replace"), identify, close };
      },
    };
    this.keeper = new ClaimKeeper(parts as never, { heartbeatMs: 100, periodMs: 1000 }, ports as never);
  }

  get report() {
    return this.keeper.report() as NonNullable<ReturnType<ClaimKeeper["report"]>>;
  }

  /** Whether its own report permits "Redundant: yes". */
  get isWell(): boolean {
    const { problem, obstacle, unverified } = this.report;
    return [problem, obstacle, unverified].every((one) => one === undefined);
  }

  async askReadBack(request: object, from: MemberId): Promise<unknown> {
    const body = encodePeerRequest(PeerRequestKind.witnessReadBack, Buffer.from(JSON.stringify(request)));
    return JSON.parse(Buffer.from(await this.questions.handle(from, body)).toString());
  }
}

/** Member a leads, and record 0 names both. */
export class Site {
  readonly clock = new SimulatedClock();
  readonly random = new SimulatedRandom(1);
  readonly store = new MemoryWitness();
  /** The file `witness` on each member's disk. */
  readonly notes = new Map<MemberId, string>();
  a = new SiteMember(this, idA, this.store);
  b = new SiteMember(this, idB, this.store);
  isLinked = true;
  losesQuestions = false;

  constructor() {
    putRecord(this.store, 0);
    this.a.raft.role = "leader";
  }

  /** Both members have read the witness and passed their first check. */
  static async started(): Promise<Site> {
    const site = new Site();
    await site.run(500);
    return site;
  }

  async run(ms: number, tickMs = ms > 10_000 ? 1000 : 100): Promise<void> {
    for (let left = ms; left > 0; left -= tickMs) {
      for (const member of [this.a, this.b]) member.keeper.ticked();
      await settled();
      await this.clock.advance(tickMs);
    }
  }

  /** Restarts member b. Member a notices its absence. */
  async restartB(store = this.b.store): Promise<void> {
    const { isLinked } = this;
    this.b.keeper.stop();
    this.isLinked = false;
    await this.run(100);
    this.b = new SiteMember(this, idB, store);
    this.isLinked = isLinked;
  }

  /** Each operation of the store takes this long. */
  slowDown(ms: number): void {
    this.store.delay = () => new Promise((resolve) => this.clock.after(ms, resolve));
  }
}
