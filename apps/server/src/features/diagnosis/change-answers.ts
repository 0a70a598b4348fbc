import type { Clock, MemberId } from "@quorate/common";
import { ChangeNote as WireNote, ChangesRequest, ChangesResponse } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import type { RpcResult } from "../../core/contract/rpc.js";
import type { OtherMembers } from "../../core/peers/other-members.js";
import { PeerRequestKind, type PeerRequests } from "../../core/peers/peer-requests.js";
import { agreedNotes } from "./change-agreement.js";
import { type ChangeNotes, emptyRevision } from "./change-notes.js";
import type { ApplyMonitor } from "../../core/condition/apply-monitor.js";
import type { KeepNotes } from "./keep-notes.js";

const revisionsMax = 10_000;

type ChangeAnswerParts = Readonly<{
  state: Pick<MemberState, "mvcc">;
  notes: ChangeNotes;
  keepNotes: KeepNotes;
  witness: ApplyMonitor;
  otherMembers: OtherMembers;
  peerRequests: PeerRequests;
}>;

/** The responses of this member and its peers, and the peers that responded. */
type Gathered = Readonly<{ answers: readonly ChangesResponse[]; heard: readonly MemberId[] }>;

/** Serves `Changes`, which reports when revisions were created and by whom, from the metadata of all members. */
export class ChangeAnswers {
  readonly #parts: ChangeAnswerParts;
  readonly #clock: Clock;

  constructor(parts: ChangeAnswerParts, ports: { clock: Clock }) {
    this.#parts = parts;
    this.#clock = ports.clock;
    parts.peerRequests.register(PeerRequestKind.changes, async (body) =>
      ChangesResponse.encode(this.#own(ChangesRequest.decode(body))),
    );
  }

  async tell(request: ChangesRequest): Promise<RpcResult<ChangesResponse>> {
    const { state, otherMembers: others, witness } = this.#parts;
    const newest = request.atUs > 0n && (await witness.catchUp()) ? BigInt(state.mvcc.revision) : undefined;
    const asked = request.local ? [] : others.ids;
    const gathered = await this.#gather(request, asked);
    return {
      response: ChangesResponse.create({
        changes: [...agreedNotes(gathered.answers).values()],
        revisionAt: await this.#verifiedRevision(request.atUs, gathered, newest),
        silentMembers: asked.filter((id) => !gathered.heard.includes(id)),
        nowUs: BigInt(Math.floor(this.#clock.wallMs())) * 1000n,
      }),
    };
  }

  /**
   * Finds the revision that was current at `atUs`. Each member proposes the last revision that it recorded before that
   * time, but it may have missed later ones. A candidate is accepted only if the next revision is known to be later
   * than `atUs`, or does not exist.
   * @param newest the cluster's newest revision before the members were queried, if known.
   * @returns 0n if no candidate can be verified.
   */
  async #verifiedRevision(atUs: bigint, { answers, heard }: Gathered, newest: bigint | undefined): Promise<bigint> {
    const candidates = [...new Set(answers.map(({ revisionAt }) => revisionAt))].filter((revision) => revision > 0n);
    if (candidates.length === 0) return 0n;
    const revisions = candidates.flatMap((revision) => [revision, revision + 1n]);
    const notes = agreedNotes((await this.#gather(ChangesRequest.create({ revisions }), heard)).answers);
    const wasNewest = (revision: bigint): boolean => {
      // The revision of the empty store has no metadata, and precedes every time.
      const madeUs = revision === BigInt(emptyRevision) ? 0n : notes.get(revision)?.timeUs;
      if (madeUs === undefined || madeUs > atUs) return false;
      if (newest !== undefined && revision >= newest) return true;
      return (notes.get(revision + 1n)?.timeUs ?? 0n) > atUs;
    };
    return candidates.find(wasNewest) ?? 0n;
  }

  async #gather(request: ChangesRequest, members: readonly MemberId[]): Promise<Gathered> {
    const body = ChangesRequest.encode(request);
    const told = await this.#parts.otherMembers.requestAll(PeerRequestKind.changes, body, ChangesResponse, { members });
    return {
      answers: [this.#own(request), ...told.map(({ response: answer }) => answer)],
      heard: told.map(({ member }) => member),
    };
  }

  #own({ revisions, atUs }: ChangesRequest): ChangesResponse {
    const { state, notes, keepNotes } = this.#parts;
    const known = revisions
      .slice(0, revisionsMax)
      .map(Number)
      .map((revision) => (revision >= notes.first ? notes : keepNotes.read()).find(revision));
    const changes = known
      .filter((note) => note !== undefined)
      .map(({ revision, timeMs, ...by }) =>
        WireNote.create({ ...by, revision: BigInt(revision), timeUs: BigInt(timeMs) * 1000n }),
      );
    if (atUs <= 0n) return ChangesResponse.create({ changes });
    notes.clockRead(this.#clock.monotonicMs(), this.#clock.wallMs());
    const isEmpty = state.mvcc.revision === emptyRevision;
    const revisionAt = isEmpty ? emptyRevision : notes.revisionAt(Number(atUs / 1000n), keepNotes.read());
    return ChangesResponse.create({ changes, revisionAt: BigInt(revisionAt ?? 0) });
  }
}
