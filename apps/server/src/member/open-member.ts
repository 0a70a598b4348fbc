import type { CoreOptions, Limits, RaftOptions, ReconfigOptions, StoreOptions } from "../core/contract/core-options.js";
import type { MemberPorts, MemberSettings } from "./member-options.js";
import { type Member, startMember } from "./member.js";
import { PeerRepair } from "./peer-repair.js";

/**
 * All a member needs to know, in one flat object for programs that embed one. Paths are absolute;
 * times are milliseconds, sizes bytes. `tickMs`, `segmentsKept` and `isReconfigStrict` are
 * `heartbeatMs`, `logFilesKept` and `strictReconfigCheck` of the settings.
 */
export type MemberOptions = Omit<CoreOptions, "raft" | "store" | "limits" | "bootstrap"> &
  Omit<RaftOptions, "heartbeatMs" | "logFilesKept"> &
  StoreOptions &
  Limits &
  Omit<ReconfigOptions, "strictReconfigCheck"> &
  Omit<MemberSettings, keyof CoreOptions> &
  Readonly<{
    tickMs: number;
    segmentsKept: number;
    isReconfigStrict: boolean;
  }>;

/** The same settings in the groups in which the parts of a member take them. */
export function settingsOf(options: MemberOptions): MemberSettings {
  const { tickMs, segmentsKept, isReconfigStrict, learnersMax, forcesNewCluster } = options;
  return {
    ...options,
    raft: { ...options, heartbeatMs: tickMs, logFilesKept: segmentsKept },
    store: options,
    limits: options,
    bootstrap: { strictReconfigCheck: isReconfigStrict, learnersMax, forcesNewCluster },
  };
}

/**
 * Opens a member's log and database, and starts it. With a `network`, it may first wait for a repair.
 * @throws WalError, MvccError, RecoverError.
 */
export async function openMember(options: MemberOptions, ports: MemberPorts): Promise<Member> {
  const settings = settingsOf(options);
  for (;;) {
    try {
      return await startMember(settings, ports);
    } catch (error) {
      const repair = ports.network && PeerRepair.after(error, settings, ports);
      if (ports.network === undefined || repair === undefined) throw error;
      await repair.run(ports.network);
    }
  }
}
