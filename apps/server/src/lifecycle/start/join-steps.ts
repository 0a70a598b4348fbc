import { CodedError } from "@quorate/common";
import { joinAsLearner, hasSuccessor } from "../join/enroll.js";
import { promoteSelf } from "../join/promote-self.js";
import type { Member } from "../../member/member.js";
import type { MemberSettings } from "../../member/member-options.js";
import { RecoverError } from "../../member/recover-error.js";
import type { Failure } from "./database-steps.js";
import { formerCluster } from "./inspect.js";
import { type MemberIdentity, type Join, StartRefused } from "./host.js";
import { markLogOutdated } from "../../member/outdated-log.js";
import { afterRemoval } from "./plan.js";
import type { StartPorts } from "./start-ports.js";

/** A member that a start has opened. */
export type StartedMember = Member &
  Readonly<{
    /**
     * Resolves like `ready`, but for a joining member only after its promotion to voter. It resolves early when the
     * member stops.
     */
    joined: Promise<void>;
    /** Resolves when the member has been removed from its cluster, and does not rejoin. Rejects if it cannot find out whether it should. */
    removed: Promise<void>;
  }>;

/** Gets a member a new ID with `--join`: at its start, or when it learns later that it must not keep the old one. */
export class JoinSteps {
  readonly #settings: MemberSettings;
  readonly #ports: StartPorts;
  /** Undefined unless the member can join with these settings. */
  readonly #join: Join | undefined;

  constructor(settings: MemberSettings, ports: StartPorts, join: Join | undefined) {
    this.#settings = settings;
    this.#ports = ports;
    this.#join = join?.urls.length === 0 ? undefined : join;
  }

  /** Gets a new ID. It waits as long as the cluster cannot give one. @param failure what is wrong with the log. */
  async joinAsLearner(failure: Failure | undefined): Promise<MemberIdentity> {
    const [join, ports] = [this.#join as Join, this.#ports];
    if (failure !== undefined) {
      const message = "the log is damaged; this member rejoins under a new ID once the others have a quorum";
      const advice = "Check the disk (see dmesg). The files stay in place until the cluster accepts the new member.";
      ports.logger.error(message, { error: (failure.error as Error).message, advice });
    }
    const { learnersMax } = this.#settings.bootstrap;
    const request = { ...join, learnersMax, former: formerCluster(this.#settings, ports) };
    const { cluster, member, members } = await joinAsLearner(request, { ...ports, ...(await join.load()) });
    const settings = { identity: { member, cluster }, initialMembers: [], isJoining: true, knownMembers: members };
    return { settings };
  }

  /**
   * Handles the error that ends a running member. If its log is lost, this records that no later start may vote with
   * it.
   */
  fatal(error: Error): void {
    const code = error instanceof CodedError ? error.fault.code : undefined;
    // "second-store" means that the member has run as a cluster of its own, although it belongs to a larger one.
    if (code === "raft/log-lost" || code === "recover/log-lost" || code === "recover/second-store")
      this.#abandonLog(error);
    else this.#ports.fatal(error);
  }

  /** Promotes a joining member once it is ready, and decides what follows a removal. */
  supervise(member: Member): StartedMember {
    const stopping = new AbortController();
    let wasReady = false;
    const joined = member.ready.then(async () => {
      wasReady = true;
      await this.#promote(member, stopping.signal).catch(this.#ports.fatal);
    });
    joined.catch(() => {}); // `ready` reports it too.
    // A member that is removed while it serves has not been replaced.
    const removed = member.core.removal.removed.then(() => (wasReady ? undefined : this.rejoinIfReplaced(member)));
    removed.catch(() => {}); // Not every caller waits for it.
    const stop = (): Promise<void> => {
      stopping.abort();
      return member.stop();
    };
    return { ...member, joined, removed, stop };
  }

  /**
   * Called for a removed member. This host may have joined under another ID since, as happens when it starts while its
   * volume is not mounted. The cluster then still depends on the host, so the member restarts and replaces that ID.
   */
  async rejoinIfReplaced(member?: Member): Promise<void> {
    const join = this.#join;
    if (join === undefined || this.#isForced) return;
    const request = { ...join, id: member?.id };
    // A successor is a member with another ID that the cluster lists at this host's peer URL.
    const next = afterRemoval(await hasSuccessor(request, { ...this.#ports, ...(await join.load()) }));
    if (next === "retire") return;
    if (next === "fail") throw new StartRefused("perhaps-replaced", "it was removed, and may have a successor");
    const reason = "the member was removed, and the cluster lists another one at its peer URL";
    this.#abandonLog(new RecoverError({ code: "recover/log-lost", reason }));
    await new Promise(() => {}); // The process restarts or ends.
  }

  get #isForced(): boolean {
    return this.#settings.bootstrap.forcesNewCluster === true;
  }

  #abandonLog(error: Error): void {
    const { clock, files, logger, restart, fatal } = this.#ports;
    try {
      markLogOutdated(files, error, clock.wallMs());
    } catch {
      return fatal(error); // The member ends with the error that says what to do.
    }
    if (this.#join === undefined || this.#isForced || restart === undefined) return fatal(error);
    logger.error("the log is outdated; this member restarts to rejoin under a new ID", { error: error.message });
    restart(error, { isUrgent: true });
  }

  async #promote({ id, state }: Member, signal: AbortSignal): Promise<void> {
    const join = this.#join;
    if (join === undefined || !this.#ports.files.has("joining")) return;
    const isVoter = (): boolean => state.membership.get(id)?.isLearner === false;
    await promoteSelf({ id, urls: join.urls, isVoter, signal }, { ...this.#ports, ...(await join.load()) });
  }
}
