import type { Clock, MemberId, SpanContext } from "@quorate/common";
import { NamedValueChange, NamedValueChanges } from "@quorate/proto/internal";
import { EntryField, encodeEntry, type Fault, type MemberState, type ValueKind } from "@quorate/state-machine";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { Requesters } from "../contract/requesters.js";
import type { ResponseHeaders } from "../contract/response-headers.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { Proposals } from "./proposals.js";

/** The table is held in memory, and must fit into one entry. Changes in flight can exceed the first two limits. */
const limits = { rows: 20_000, bytes: 4 * 2 ** 20, nameBytes: 1024 };

/** `name` is bytes as a latin1 string. An undefined value removes the name. */
export type ValueChange = Readonly<{ kind: ValueKind; name: string; value: string | undefined }>;

type Support = "yes" | "no" | "unknown";

type Dependencies = Readonly<{
  state: Pick<MemberState, "namedValues" | "compatibility">;
  requestIds: Pick<RequestIds, "proposer">;
  proposals: Pick<Proposals, "propose" | "cancel" | "timeOut">;
  requests: PendingRequests;
  requesters: Requesters;
  headers: ResponseHeaders;
  capabilities: Readonly<{ of(member: MemberId, capability: "witness" | "named-values"): Support }>;
  otherMembers: Readonly<{ ids: readonly MemberId[]; nameOf(member: MemberId): string }>;
}>;

/** Proposes changes of the cluster's settings and quotas on behalf of an administrative RPC. */
export class ValueChanges {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  /** The last support that each peer has declared since this member's start. */
  readonly #lastSupport = new Map<MemberId, Support>();

  constructor(dependencies: Dependencies, ports: Readonly<{ clock: Clock }>) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
  }

  /** Call it regularly, so that a peer's release is still known while it is down or being repaired. */
  observePeers(): void {
    const { capabilities, otherMembers } = this.#dependencies;
    const { ids } = otherMembers;
    for (const id of ids) {
      // Every release declares this one, except during a repair.
      if (capabilities.of(id, "witness") === "yes") this.#lastSupport.set(id, capabilities.of(id, "named-values"));
    }
    for (const id of this.#lastSupport.keys()) if (!ids.includes(id)) this.#lastSupport.delete(id);
  }

  /**
   * Proposes the changes as one entry, and fails the call if they are refused or time out.
   * @param onApplied must respond to the call. By default the response has only its header.
   */
  propose(
    { serial, trace }: Readonly<{ serial: number; trace?: SpanContext | undefined }>,
    requested: readonly ValueChange[],
    onApplied = (): void => this.#dependencies.requests.respond(serial, [this.#dependencies.headers.current()]),
  ): void {
    const { requests, requesters, requestIds, proposals } = this.#dependencies;
    const signature = {
      author: requesters.userOf(serial) ?? "",
      changedAtMs: BigInt(Math.floor(this.#clock.wallMs())),
    };
    const changes = requested.map(({ kind, name, value }) => ({
      kind,
      name: Buffer.from(name, "latin1"),
      value: value ?? "",
      removed: value === undefined,
      ...signature,
    }));
    const fault = this.#findRejection(changes.filter(({ removed }) => !removed));
    if (fault !== undefined) return requests.fail(serial, fault);
    requests.register(serial, {
      valuesChanged: onApplied,
      cancel: () => proposals.cancel(serial),
      timeOut: (_, waitedMs) => proposals.timeOut(serial, waitedMs),
    });
    const id = { proposer: requestIds.proposer, serial };
    proposals.propose(serial, encodeEntry(EntryField.namedValues, NamedValueChanges.encode({ changes }), id), trace);
  }

  /**
   * Removals are never refused, because a member of 0.7.0 does not enforce what they remove. A member that is down is an
   * obstacle only if it was last seen with 0.7.0, since changes are needed during incidents.
   */
  #findRejection(additions: readonly (NamedValueChange & { kind: ValueKind })[]): Fault | undefined {
    const { state, capabilities, otherMembers } = this.#dependencies;
    const refuse = (reason: string): Fault => ({ code: "server/change-refused", reason });
    if (state.compatibility.isMigrating) return refuse("the migration from etcd is not finished");
    if (additions.length === 0) return undefined;
    this.observePeers();
    const older = otherMembers.ids.find(
      (id) => (this.#lastSupport.get(id) ?? capabilities.of(id, "named-values")) === "no",
    );
    if (older !== undefined) {
      const release = this.#lastSupport.has(older) ? "0.7.0" : "0.7.0 or is being repaired";
      return refuse(`member ${otherMembers.nameOf(older)} runs ${release}, and would ignore it`);
    }
    let { rows, bytes } = state.namedValues.size;
    for (const addition of additions) {
      if (addition.name.length > limits.nameBytes) {
        return { code: "server/bad-value", reason: `a name or prefix may have at most ${limits.nameBytes} bytes` };
      }
      const old = state.namedValues.get(addition.kind, Buffer.from(addition.name).toString("latin1"));
      if (old === undefined) rows++;
      else bytes -= NamedValueChange.encode({ ...addition, value: old.value, author: old.author }).length;
      bytes += NamedValueChange.encode(addition).length;
    }
    if (rows <= limits.rows && bytes <= limits.bytes) return undefined;
    return refuse(`a cluster can have ${limits.rows} settings and quotas, with ${limits.bytes / 2 ** 20} MiB in all`);
  }
}
