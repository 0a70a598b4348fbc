// The marker file `log-outdated` records that this member's WAL lacks entries or votes that its cluster has seen, so
// that no later start votes with it. The first line is the error that ended the run, and the second is the time.
import { CodedError } from "@quorate/common";
import { describeFault } from "@quorate/common/internal";
import type { MemberFiles } from "@quorate/datadir";

export type OutdatedLog = Readonly<{
  reason: string;
  /** The member has run as a single-member cluster, although it belongs to a larger one. */
  isSecondStore?: boolean;
  /** The entry that a leader knew this member to have acknowledged, if that was the evidence. */
  acknowledged: number | undefined;
  /** Wall-clock time. Absent up to version 0.3.0. */
  foundAtMs: number | undefined;
}>;

/** @throws the system's error. */
export function markLogOutdated(files: MemberFiles, error: Error, wallMs: number): void {
  // Every release parses this line, so it has the code and the fields, and not the sentence for people.
  const line = error instanceof CodedError ? describeFault(error.fault) : error.message;
  files.writeNow("logOutdated", `${line}\n${new Date(wallMs).toISOString()}\n`);
}

export function readOutdatedLogMarker(files: MemberFiles): OutdatedLog | undefined {
  const [message, time = ""] = files.read("logOutdated")?.split("\n") ?? [];
  if (message === undefined) return undefined;
  const acknowledged = Number(/^raft\/log-lost acknowledged=(\d+)/.exec(message)?.[1]) || undefined;
  const reason =
    acknowledged === undefined
      ? message.replace(/^recover\/[\w-]+ reason=/, "")
      : `a leader has seen this member acknowledge entry ${acknowledged}, which its log lacks`;
  const isSecondStore = message.startsWith("recover/second-store");
  return { reason, isSecondStore, acknowledged, foundAtMs: Date.parse(time) || undefined };
}
