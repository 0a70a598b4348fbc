import { withCode } from "@quorate/common/internal";
import type { ClusterMember, MemberFailure, MemberOptions } from "./api.js";
import { MemberError } from "./member-error.js";
import { type MemberPlace, placeMember } from "./member-place.js";
import { MemberRun } from "./member-run.js";
import type { RaftView } from "./messages.js";

const defaultStartTimeoutMs = 60_000;

type OwnOptions = Pick<MemberOptions, "rootPassword" | "startTimeoutMs" | "onError">;

/** A member as the application sees it. It keeps its ports and directory across restarts, each a new worker thread. */
export class EmbeddedMember implements ClusterMember {
  readonly index: number;
  readonly name: string;
  readonly dataDir: string;
  readonly endpoints: string[];
  readonly peerUrls: string[];
  id = 0n;
  readonly #place: MemberPlace;
  readonly #options: OwnOptions;
  #initialCluster: string | undefined;
  #unreachable: readonly string[] = [];
  #run: MemberRun | undefined;
  #restarted: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;
  /** Counts calls of `kill` and `stop`, which cancel a restart that is under way. */
  #interruptions = 0;

  /** Reserves ports and a directory, and starts nothing yet. */
  static async place(options: MemberOptions, index = 0): Promise<EmbeddedMember> {
    const { rootPassword, startTimeoutMs, onError, ...settings } = options;
    checkOptions(options);
    return new EmbeddedMember(await placeMember(settings), { rootPassword, startTimeoutMs, onError }, index);
  }

  private constructor(place: MemberPlace, options: OwnOptions, index: number) {
    this.#place = place;
    this.#options = options;
    this.index = index;
    this.name = place.name;
    this.dataDir = place.dataDir;
    this.endpoints = [...place.endpoints];
    this.peerUrls = [...place.peerUrls];
  }

  get isRunning(): boolean {
    return this.#run?.isRunning === true;
  }

  get ended(): Promise<MemberFailure | undefined> {
    return this.#run?.ended ?? Promise.resolve(undefined);
  }

  /** The first start. @param initialCluster replaces that of the settings. */
  start(initialCluster?: string): Promise<void> {
    this.#initialCluster = initialCluster;
    return this.#begin({ isFirst: true });
  }

  async kill(): Promise<void> {
    this.#interruptions++;
    await this.#run?.kill();
    await this.#restarted?.catch(() => {});
  }

  restart(): Promise<void> {
    this.#restarted ??= this.#restart().finally(() => {
      this.#restarted = undefined;
    });
    return this.#restarted;
  }

  stop(): Promise<void> {
    this.#interruptions++;
    this.#stopped ??= (async () => {
      await this.#run?.stop();
      await this.#place.release();
    })();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async view(): Promise<RaftView | undefined> {
    return this.#run?.ask({ kind: "view" });
  }

  /** @param unreachable peer URLs that this member cannot connect to, in this run and later ones. */
  async partition(unreachable: readonly string[]): Promise<void> {
    this.#unreachable = unreachable;
    await this.#run?.ask({ kind: "partition", unreachable });
  }

  async #restart(): Promise<void> {
    const interruptions = this.#interruptions;
    await this.#run?.stop();
    if (this.#stopped !== undefined || this.#interruptions !== interruptions) {
      const reason =
        this.#stopped === undefined ? "it was killed first" : "stop() is final; use kill() before restart()";
      throw new MemberError("member/start-failed", `member "${this.name}" cannot start: ${reason}`);
    }
    await this.#begin({ isFirst: false });
  }

  async #begin({ isFirst }: { isFirst: boolean }): Promise<void> {
    const { rootPassword, startTimeoutMs = defaultStartTimeoutMs, onError } = this.#options;
    const placed = this.#place.settings;
    const settings = {
      ...placed,
      initialCluster: this.#initialCluster ?? placed.initialCluster,
      // A restart must not undo what clients have changed since: the members, or authentication.
      forceNewCluster: isFirst ? placed.forceNewCluster : undefined,
    };
    const data = { settings, rootPassword: isFirst ? rootPassword : undefined, unreachable: this.#unreachable };
    const run = new MemberRun(this.name, data, startTimeoutMs);
    this.#run = run;
    this.id = await run.serving;
    void run.ended.then((error) => {
      if (error === undefined) return;
      if (onError === undefined) process.emitWarning(error);
      else onError(error, this);
    });
  }
}

function checkOptions({ rootPassword, startTimeoutMs }: OwnOptions): void {
  if (
    rootPassword !== undefined &&
    (typeof rootPassword !== "string" || rootPassword === "" || !rootPassword.isWellFormed())
  ) {
    throw withCode(
      "argument/invalid",
      new TypeError("rootPassword must be a string that is not empty, and well-formed"),
    );
  }
  if (startTimeoutMs !== undefined && !(startTimeoutMs > 0)) {
    throw withCode(
      "argument/out-of-range",
      new RangeError(`startTimeoutMs must be a positive number, not ${startTimeoutMs}`),
    );
  }
}
