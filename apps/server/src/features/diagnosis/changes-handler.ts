import type { Clock, MemberId } from "@quorate/common";
import { ChangesRequest, ChangesResponse } from "@quorate/proto";
import { ChangeNote as WireNote } from "@quorate/proto/internal";
import type { MemberState } from "@quorate/state-machine";
import type { RpcResult } from "../../core/contract/rpc.js";
import type { OtherMembers } from "../../core/peers/other-members.js";
import { PeerRequestKind, type PeerRequests } from "../../core/peers/peer-requests.js";
import { mergeRevisionMetadata } from "./merge-revision-metadata.js";
import { type RevisionMetadataTable, emptyRevision } from "./revision-metadata.js";
import type { ApplyMonitor } from "../../core/condition/apply-monitor.js";
import type { RevisionMetadataStore } from "./revision-metadata-store.js";

/** The most revisions that one request can look up. */
const revisionsMax = 10_000;

type Dependencies = Readonly<{
  state: Pick<MemberState, "mvcc">;
  /** The time and author of recent revisions, in memory. `metadataStore` has those of older ones. */
  metadata: RevisionMetadataTable;
  metadataStore: RevisionMetadataStore;
  applyMonitor: ApplyMonitor;
  otherMembers: OtherMembers;
  peerRequests: PeerRequests;
}>;

/** The responses of this member and its peers, and the peers that responded. */
type CollectedResponses = Readonly<{ responses: readonly ChangesResponse[]; responded: readonly MemberId[] }>;

/** Serves `Changes`, which reports when revisions were created and by whom, from the metadata of all members. */
export class ChangesHandler {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;

  constructor(dependencies: Dependencies, ports: { clock: Clock }) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
    dependencies.peerRequests.register(PeerRequestKind.changes, async (payload) =>
      ChangesResponse.encode(this.#handleLocally(ChangesRequest.decode(payload))),
    );
  }

  async handle(request: ChangesRequest): Promise<RpcResult<ChangesResponse>> {
    const { state, otherMembers, applyMonitor } = this.#dependencies;
    const newest = request.atUs > 0n && (await applyMonitor.catchUp()) ? BigInt(state.mvcc.revision) : undefined;
    const queriedMembers = request.local ? [] : otherMembers.ids;
    const collected = await this.#collect(request, queriedMembers);
    return {
      response: ChangesResponse.create({
        changes: [...mergeRevisionMetadata(collected.responses).values()],
        revisionAt: await this.#verifiedRevision(request.atUs, collected, newest),
        silentMembers: queriedMembers.filter((id) => !collected.responded.includes(id)),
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
  async #verifiedRevision(
    atUs: bigint,
    { responses, responded }: CollectedResponses,
    newest: bigint | undefined,
  ): Promise<bigint> {
    const candidates = [...new Set(responses.map(({ revisionAt }) => revisionAt))].filter((revision) => revision > 0n);
    if (candidates.length === 0) return 0n;
    const revisions = candidates.flatMap((revision) => [revision, revision + 1n]);
    const metadata = mergeRevisionMetadata(
      (await this.#collect(ChangesRequest.create({ revisions }), responded)).responses,
    );
    const wasNewest = (revision: bigint): boolean => {
      // The revision of the empty store has no metadata, and precedes every time.
      const createdUs = revision === BigInt(emptyRevision) ? 0n : metadata.get(revision)?.timeUs;
      if (createdUs === undefined || createdUs > atUs) return false;
      if (newest !== undefined && revision >= newest) return true;
      return (metadata.get(revision + 1n)?.timeUs ?? 0n) > atUs;
    };
    return candidates.find(wasNewest) ?? 0n;
  }

  async #collect(request: ChangesRequest, members: readonly MemberId[]): Promise<CollectedResponses> {
    const payload = ChangesRequest.encode(request);
    const responses = await this.#dependencies.otherMembers.requestAll(
      PeerRequestKind.changes,
      payload,
      ChangesResponse,
      { members },
    );
    return {
      responses: [this.#handleLocally(request), ...responses.map(({ response }) => response)],
      responded: responses.map(({ member }) => member),
    };
  }

  #handleLocally({ revisions, atUs }: ChangesRequest): ChangesResponse {
    const { state, metadata, metadataStore } = this.#dependencies;
    const known = revisions
      .slice(0, revisionsMax)
      .map(Number)
      .map((revision) => (revision >= metadata.first ? metadata : metadataStore.read()).find(revision));
    // `by` holds the fields that identify the author of the revision.
    const changes = known
      .filter((note) => note !== undefined)
      .map(({ revision, timeMs, ...by }) =>
        WireNote.create({ ...by, revision: BigInt(revision), timeUs: BigInt(timeMs) * 1000n }),
      );
    if (atUs <= 0n) return ChangesResponse.create({ changes });
    metadata.checkClockJump(this.#clock.monotonicMs(), this.#clock.wallMs());
    const isEmpty = state.mvcc.revision === emptyRevision;
    const revisionAt = isEmpty ? emptyRevision : metadata.revisionAt(Number(atUs / 1000n), metadataStore.read());
    return ChangesResponse.create({ changes, revisionAt: BigInt(revisionAt ?? 0) });
  }
}
