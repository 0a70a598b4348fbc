import type { CoreView } from "@quorate/core";
import { PeerRequestKind } from "@quorate/core/peers";
import { NamedValueChanges, NamedValuesVersion } from "@quorate/proto/internal";
import { EntryField } from "@quorate/state-machine";

export type MissedChangesCore = CoreView<
  "state" | "progress" | "proposals" | "peerRequests" | "otherMembers" | "capabilities"
>;

const checkEveryMs = 5000;

/**
 * Gives the settings and quotas to a member that has missed changes, because it applied them while it ran 0.7.0 or got
 * a snapshot from such a member. A cluster that never had any sends nothing.
 */
export class MissedChanges {
  readonly #core: MissedChangesCore;
  /** A version of this member's table, and an applied index at which it had that version. */
  #known = { version: 0n, index: 0 };
  #dueMs = 0;

  constructor(core: MissedChangesCore) {
    this.#core = core;
    core.peerRequests.register(PeerRequestKind.valuesVersion, async () =>
      NamedValuesVersion.encode({
        version: core.state.namedValues.version,
        appliedIndex: BigInt(core.progress.applied.index),
      }),
    );
  }

  /** Call it while this member has applied an entry of the current term. */
  check(): void {
    const { state, ports } = this.#core;
    if (state.namedValues.version === 0n || ports.clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = ports.clock.monotonicMs() + checkEveryMs;
    if (!state.compatibility.isMigrating) void this.#compare();
  }

  async #compare(): Promise<void> {
    const { state, progress, proposals, otherMembers, capabilities, ports } = this.#core;
    const { version } = state.namedValues;
    if (version !== this.#known.version) this.#known = { version, index: progress.applied.index };
    const { index } = this.#known;
    const members = otherMembers.ids.filter((id) => capabilities.of(id, "named-values") === "yes");
    const reports = await otherMembers.requestAll(
      PeerRequestKind.valuesVersion,
      new Uint8Array(0),
      NamedValuesVersion,
      {
        members,
      },
    );
    const outdated = reports.filter(({ response }) => response.appliedIndex >= index && response.version < version);
    if (outdated.length === 0) return;
    ports.logger.info("sending the settings and quotas to members that have missed changes", {
      members: outdated.map(({ member }) => otherMembers.nameOf(member)),
    });
    proposals.proposeInternal(EntryField.namedValues, NamedValueChanges.encode(state.namedValues.whole()));
  }
}
