import { withCode } from "@quorate/common/internal";
import type { ClusterMember, MemberFailure, MemberOptions } from "./api.js";
import { MemberError } from "./member-error.js";
import { type MemberResources, allocateResources } from "./member-resources.js";
import { MemberIncarnation } from "./member-incarnation.js";
import type { RaftView } from "./messages.js";

const defaultStartTimeoutMs = 60_000;

type EmbeddingOptions = Pick<MemberOptions, "rootPassword" | "startTimeoutMs" | "onError">;

/** A member as the application sees it. It keeps its ports and directory across restarts, each a new worker thread. */
export class EmbeddedMember implements ClusterMember {
  readonly index: number;
  readonly name: string;
  readonly dataDir: string;
  readonly endpoints: string[];
  readonly peerUrls: string[];
  id = 0n;
  readonly #resources: MemberResources;
  readonly #options: EmbeddingOptions;
  #initialCluster: string | undefined;
  #unreachable: readonly string[] = [];
  /** The current or last run of the member, from a start to a stop or kill. */
  #incarnation: MemberIncarnation | undefined;
  /** The restart that is under way, which concurrent callers share. */
  #restarted: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;
  /** Counts calls of `kill` and `stop`, which cancel a restart that is under way. */
  #interruptions = 0;

  /** Creates a member with reserved ports and a directory, and starts nothing yet. */
  static async create(options: MemberOptions, index = 0): Promise<EmbeddedMember> {
    const { rootPassword, startTimeoutMs, onError, ...settings } = options;
    checkOptions(options);
    return new EmbeddedMember(await allocateResources(settings), { rootPassword, startTimeoutMs, onError }, index);
  }

  private constructor(resources: MemberResources, options: EmbeddingOptions, index: number) {
    this.#resources = resources;
    this.#options = options;
    this.index = index;
    this.name = resources.name;
    this.dataDir = resources.dataDir;
    this.endpoints = [...resources.endpoints];
    this.peerUrls = [...resources.peerUrls];
  }

  get isRunning(): boolean {
    return this.#incarnation?.isRunning === true;
  }

  get ended(): Promise<MemberFailure | undefined> {
    return this.#incarnation?.ended ?? Promise.resolve(undefined);
  }

  /** The first start. @param initialCluster replaces that of the settings. */
  start(initialCluster?: string): Promise<void> {
    this.#initialCluster = initialCluster;
    return this.#startIncarnation({ isFirst: true });
  }

  async kill(): Promise<void> {
    this.#interruptions++;
    await this.#incarnation?.kill();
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
      await this.#incarnation?.stop();
      await this.#resources.release();
    })();
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** The leader and the voters as this member sees them; undefined if it is not serving. */
  async raftView(): Promise<RaftView | undefined> {
    return this.#incarnation?.request({ kind: "view" });
  }

  /** @param unreachable peer URLs that this member cannot connect to, in this run and later ones. */
  async partition(unreachable: readonly string[]): Promise<void> {
    this.#unreachable = unreachable;
    await this.#incarnation?.request({ kind: "partition", unreachable });
  }

  async #restart(): Promise<void> {
    const interruptions = this.#interruptions;
    await this.#incarnation?.stop();
    if (this.#stopped !== undefined || this.#interruptions !== interruptions) {
      const reason =
        this.#stopped === undefined ? "it was killed first" : "stop() is final; use kill() before restart()";
      throw new MemberError("member/start-failed", `member "${this.name}" cannot start: ${reason}`);
    }
    await this.#startIncarnation({ isFirst: false });
  }

  async #startIncarnation({ isFirst }: { isFirst: boolean }): Promise<void> {
    const { rootPassword, startTimeoutMs = defaultStartTimeoutMs, onError } = this.#options;
    const baseSettings = this.#resources.settings;
    const settings = {
      ...baseSettings,
      initialCluster: this.#initialCluster ?? baseSettings.initialCluster,
      // A restart must not undo what clients have changed since: the members, or authentication.
      forceNewCluster: isFirst ? baseSettings.forceNewCluster : undefined,
    };
    const data = { settings, rootPassword: isFirst ? rootPassword : undefined, unreachable: this.#unreachable };
    const incarnation = new MemberIncarnation(this.name, data, startTimeoutMs);
    this.#incarnation = incarnation;
    this.id = await incarnation.serving;
    void incarnation.ended.then((error) => {
      if (error === undefined) return;
      if (onError === undefined) process.emitWarning(error);
      else onError(error, this);
    });
  }
}

function checkOptions({ rootPassword, startTimeoutMs }: EmbeddingOptions): void {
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
