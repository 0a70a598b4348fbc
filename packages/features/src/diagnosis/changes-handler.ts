import type { Clock, MemberId } from "@quorate/common";
import { type ApplyMonitor, lagMaxMs } from "@quorate/core/condition";
import type { RpcResult } from "@quorate/core/contract";
import { type OtherMembers, PeerRequestKind, type PeerRequests } from "@quorate/core/peers";
import { ChangesRequest, ChangesResponse } from "@quorate/proto";
import { ChangeNote as WireNote } from "@quorate/proto/internal";
import type { MemberState } from "@quorate/state-machine";
import { mergeRevisionMetadata, spreadMaxUs } from "./merge-revision-metadata.js";
import { type RevisionMetadataTable, emptyRevision } from "./revision-metadata.js";
import type { RevisionMetadataStore } from "./revision-metadata-store.js";

/** The most revisions that one request can look up. */
const revisionsMax = 10_000;
const lagMaxUs = BigInt(lagMaxMs) * 1000n;

const usOf = (timeMs: number): bigint => BigInt(Math.floor(timeMs)) * 1000n;

type Dependencies = Readonly<{
  state: Pick<MemberState, "mvcc">;
  /** The time and author of recent revisions, in memory. `metadataStore` has those of older ones. */
  metadata: RevisionMetadataTable;
  metadataStore: RevisionMetadataStore;
  applyMonitor: ApplyMonitor;
  otherMembers: OtherMembers;
  peerRequests: PeerRequests;
}>;

type CollectedResponses = Readonly<{
  /** Those of this member and its peers. */
  responses: readonly ChangesResponse[];
  /** The peers that responded. */
  responded: readonly MemberId[];
  /** The largest difference from a peer's clock that the duration of the request does not explain. */
  clockSpreadUs: bigint;
}>;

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
    const { min, max } = (await this.#verifiedBounds(request.atUs - (request.atUs % 1000n), collected, newest)) ?? {
      min: 0n,
      max: 0n,
    };
    return {
      response: ChangesResponse.create({
        changes: [...mergeRevisionMetadata(collected.responses).values()],
        revisionAt: min === max ? min : 0n,
        revisionAtMin: min,
        revisionAtMax: max,
        silentMembers: queriedMembers.filter((id) => !collected.responded.includes(id)),
        nowUs: this.#nowUs(),
        clockSpreadUs: collected.clockSpreadUs,
      }),
    };
  }

  /**
   * Finds the revisions of which one was current at `atUs`. Each member proposes candidates from its own records, but
   * it may have missed revisions or have a wrong clock. So the lower bound must be known to be earlier than `atUs`, and
   * the revision after the upper bound must be known to be later, or not exist.
   * @param newest the cluster's newest revision before the members were queried, if known.
   */
  async #verifiedBounds(
    atUs: bigint,
    { responses, responded }: CollectedResponses,
    newest: bigint | undefined,
  ): Promise<{ min: bigint; max: bigint } | undefined> {
    if (responses.every(({ revisionAt }) => revisionAt === 0n)) return undefined;
    const afterLag = await this.#collect(ChangesRequest.create({ atUs: atUs + lagMaxUs }), responded);
    const proposed = [...responses, ...afterLag.responses].flatMap((one) => [one.revisionAtMin, one.revisionAt]);
    const candidates = [...new Set([...proposed, newest ?? 0n])]
      .filter((revision) => revision > 0n)
      .sort((a, b) => Number(a - b));
    const revisions = candidates.flatMap((revision) => [revision, revision + 1n]);
    const metadata = mergeRevisionMetadata(
      (await this.#collect(ChangesRequest.create({ revisions }), responded)).responses,
    );
    const isEarlier = (revision: bigint): boolean =>
      // The revision of the empty store has no metadata, and precedes every time.
      revision === BigInt(emptyRevision) || (metadata.get(revision)?.latestTimeUs ?? atUs) < atUs;
    const isLater = (revision: bigint): boolean => {
      if (newest !== undefined && revision > newest) return true;
      const { timeUs = 0n, address = "", program = "" } = metadata.get(revision) ?? {};
      // Without the record of the member that answered the client, the others may have applied the change much later.
      return timeUs - (address === "" && program === "" ? lagMaxUs : 0n) > atUs;
    };
    const min = candidates.findLast(isEarlier);
    const max = min && candidates.find((revision) => revision >= min && isLater(revision + 1n));
    return min === undefined || max === undefined ? undefined : { min, max };
  }

  async #collect(request: ChangesRequest, members: readonly MemberId[]): Promise<CollectedResponses> {
    const payload = ChangesRequest.encode(request);
    const sentUs = this.#nowUs();
    const responses = await this.#dependencies.otherMembers.requestAll(
      PeerRequestKind.changes,
      payload,
      ChangesResponse,
      { members },
    );
    const receivedUs = this.#nowUs();
    // The times of a clock that is further off never agree with the others, so they are not used.
    const clockSpreadUs = responses
      .flatMap(({ response: { nowUs } }) => [sentUs - nowUs, nowUs - receivedUs])
      .reduce((largest, offsetUs) => (offsetUs > largest && offsetUs <= 2n * spreadMaxUs ? offsetUs : largest), 0n);
    return {
      clockSpreadUs,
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
      .map(({ revision, timeMs, latestMs, ...by }) =>
        WireNote.create({ ...by, revision: BigInt(revision), timeUs: usOf(timeMs), latestTimeUs: usOf(latestMs) }),
      );
    if (atUs <= 0n) return ChangesResponse.create({ changes });
    const nowUs = this.#nowUs();
    metadata.checkClockJump(this.#clock.monotonicMs(), this.#clock.wallMs());
    const { min = 0, max = 0 } =
      state.mvcc.revision === emptyRevision
        ? { max: emptyRevision }
        : (metadata.revisionsAt(Number(atUs / 1000n), metadataStore.read()) ?? {});
    // Between members, `revisionAt` is the upper candidate, which is all that earlier releases send and read.
    return ChangesResponse.create({ changes, revisionAtMin: BigInt(min), revisionAt: BigInt(max), nowUs });
  }

  #nowUs(): bigint {
    return usOf(this.#clock.wallMs());
  }
}
