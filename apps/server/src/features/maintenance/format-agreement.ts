import type { Clock, Logger } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";
import { type Finding, Finding_Severity as Severity } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import { finding } from "../../core/condition/finding.js";
import type { StoreOptions } from "../../core/contract/core-options.js";
import type { Capabilities } from "../../core/peers/capabilities.js";
import type { OtherMembers } from "../../core/peers/other-members.js";
import { PeerQuestion, type PeerQuestions } from "../../core/peers/peer-questions.js";

const askEveryMs = 2000;
/** How long a member that was removed before it accepted format 2 is expected to be replaced. */
const replacementMs = 3_600_000;
const replacementName = "the replacement of a removed member";
const nothing = new Uint8Array(0);

type Parts = Readonly<{
  state: MemberState;
  files: MemberFiles;
  questions: PeerQuestions;
  others: OtherMembers;
  capabilities: Capabilities;
}>;

/**
 * Upgrades this member's database to format 2 once no member needs format 1 any more. Until then,
 * snapshots can go in both directions, and any member can return to release 0.1.0.
 */
export class FormatAgreement {
  readonly #parts: Parts;
  readonly #accepted: number;
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  #askAtMs = 0;
  #waitedFor = "";
  #isRecorded: boolean;
  /** How many other members had run while one of them had not agreed, and when that was last so. */
  #expected = { others: 0, atMs: 0 };
  #isStopped = false;

  constructor(
    parts: Parts,
    { store }: { store: Pick<StoreOptions, "dataFormatMax"> },
    ports: Readonly<{ clock: Clock; logger: Logger }>,
  ) {
    this.#parts = parts;
    this.#accepted = store.dataFormatMax ?? 2;
    this.#ports = ports;
    this.#isRecorded = parts.files.has("format");
    // The newest format that this member accepts, and the one that its database has.
    parts.questions.register(PeerQuestion.dataFormat, async () =>
      Uint8Array.of(this.#accepted, parts.state.mvcc.format),
    );
  }

  /** Call it only while this member has applied an entry of the current term, so that it knows the members. */
  check(): void {
    const { mvcc, compatibility } = this.#parts.state;
    if (mvcc.format === 2) return this.#record();
    if (this.#accepted < 2 || compatibility.isMigrating) return;
    const { clock, logger } = this.#ports;
    if (clock.monotonicMs() < this.#askAtMs) return;
    this.#askAtMs = Number.POSITIVE_INFINITY;
    this.#upgradeIfAgreed()
      .catch((error: unknown) => logger.debug("the database was not upgraded this time", { error: String(error) }))
      .finally(() => {
        this.#askAtMs = clock.monotonicMs() + askEveryMs;
      });
  }

  /** A member that is down or has an older release is reported elsewhere. Nothing else shows this wait. */
  findings(): Finding[] {
    if (this.#parts.state.mvcc.format === 2 || this.#waitedFor !== replacementName) return [];
    const sentence =
      "The cluster keeps data format 1, without checksums and compression, because a member that had not accepted format 2 was removed and may be replaced.";
    const advice = "Add the replacement. If there will be none, restart one member, or wait an hour from the removal.";
    return [finding({ severity: Severity.NOTE, kind: "old-data-format", sentence, advice, about: [] })];
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Tells a start that rebuilds the database from the log which format to use. */
  #record(): void {
    if (this.#isRecorded) return;
    this.#isRecorded = true;
    this.#parts.files.write("format", "2\n").catch((error: unknown) => {
      this.#ports.logger.warn("failed to record the data format", { error: String(error) });
    });
  }

  /** Between the removal of a member and the addition of its replacement, nobody objects. The upgrade cannot be undone. */
  #awaitsReplacement(others: number, hasMissing: boolean): boolean {
    const atMs = this.#ports.clock.monotonicMs();
    const isShort = others < this.#expected.others && atMs < this.#expected.atMs + replacementMs;
    if (!isShort) this.#expected = { others: hasMissing ? others : 0, atMs };
    return isShort;
  }

  async #upgradeIfAgreed(): Promise<void> {
    const { state, others, capabilities } = this.#parts;
    const answers = await others.ask(PeerQuestion.dataFormat, nothing, { decode: (bytes) => bytes });
    if (this.#isStopped) return;
    // The upgrade cannot be undone, so a member must also have answered: its connection may be dead.
    const accepting = answers.filter((reply) => capabilities.of(reply.member, "data-format-2", reply) === "yes");
    const agreed = new Set(accepting.map(({ member }) => member));
    const missing = others.ids.filter((id) => !agreed.has(id));
    // A member that has format 2 has heard from all, including those that are away now.
    if (answers.some(({ answer: [, current = 1] }) => current >= 2)) return state.mvcc.upgradeFormat();
    // A member that has never run has no format that its replacement could need.
    const started = others.ids.filter((id) => (state.membership.get(id)?.clientURLs.length ?? 0) > 0);
    const hasMissing = started.some((id) => missing.includes(id));
    const replacement = this.#awaitsReplacement(started.length, hasMissing) ? [replacementName] : [];
    const members = [...missing.map(others.nameOf), ...replacement].join();
    if (members === "") return state.mvcc.upgradeFormat();
    if (members !== this.#waitedFor) {
      this.#ports.logger.info("the database keeps format 1 until these members accept format 2", { members });
    }
    this.#waitedFor = members;
  }
}
