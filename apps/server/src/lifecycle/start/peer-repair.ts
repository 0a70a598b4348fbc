import { existsSync, statSync } from "node:fs";
import { type MemberId, type PeerNetwork, type PeerReceiver, silentMeter } from "@quorate/common";
import { formatGoBytes, formatGoDuration } from "@quorate/common/internal";
import { decodeStatement, encodeStatement, isConflict, statementDuringRepair } from "@quorate/core/origin";
import { PeerRequestKind } from "@quorate/core/peers";
import { FileOperationQueue, receivedPath } from "@quorate/core/snapshot";
import { databaseFilesOf, latestCorruptPath } from "@quorate/datadir/internal";
import {
  type CorruptionMarker,
  describeObstacle,
  IntegrityFile,
  readCorruptionMarker,
  restoreAdvice,
} from "@quorate/features/integrity";
import { isProbableBug, openMvcc } from "@quorate/mvcc";
import { IntegrityCondition, MemberCondition } from "@quorate/proto/internal";
import { spaceForCopy } from "@quorate/mvcc/internal";
import { buildVersion } from "../../ports/build-version.js";
import { directoryOf } from "../../member/load-origin.js";
import { CopyFetch, type FetchedCopy } from "./fetch-copy.js";
import type { RepairSources } from "./inspect.js";
import type { MemberSettings } from "../../member/member-options.js";
import { storeMemoryOf } from "../../member/memory-shares.js";
import { RepairLog } from "./repair-log.js";
import type { StartPorts } from "./start-ports.js";

/**
 * The backoff after all sources have failed. It doubles, because a failing source makes a complete copy at each
 * attempt.
 */
const retryMs = { first: 200, max: 5000 };
/** Without a source for this long, the member says so in its log, and again at this interval. */
const noSourceWarningMs = 10_000;

/**
 * Replaces a corrupt or missing database by a copy from another member (a source), before the member starts. Meanwhile
 * the member takes no part in Raft, so to the cluster it is like one that is down and returns with its WAL.
 */
export class PeerRepair {
  readonly #settings: MemberSettings;
  readonly #ports: StartPorts;
  readonly #log: RepairLog;
  /** Why the repair is needed. `isRequested` in it means that an operator has asked for it. */
  readonly #cause: CorruptionMarker;
  /** Whether the repair ends if no source provides a copy, instead of waiting for one. */
  readonly #givesUp: boolean;
  /** The file that records past repairs. */
  readonly #integrityFile: IntegrityFile;
  readonly #fileWork: FileOperationQueue;
  /** The possible sources, each with the reason for its last failure. */
  readonly #sources: Map<MemberId, string>;
  /** The only members that may be sources. Undefined if every member that connects may be one. */
  readonly #allowedSources: readonly MemberId[] | undefined;
  #fetch: CopyFetch | undefined;
  #isVerifying = false;

  /** @param options `others` are the known sources. With `givesUp` the repair does not wait for one indefinitely. @throws WalError. */
  constructor(
    settings: MemberSettings,
    ports: StartPorts,
    { reason, others, isComplete, givesUp }: RepairSources & Readonly<{ reason: string; givesUp: boolean }>,
  ) {
    this.#settings = settings;
    this.#ports = ports;
    this.#log = new RepairLog(settings, ports);
    this.#cause = { ...readCorruptionMarker(ports.files), reason };
    this.#givesUp = givesUp;
    this.#integrityFile = new IntegrityFile(ports.files, ports);
    this.#fileWork = new FileOperationQueue(settings);
    this.#sources = new Map(others.map((member) => [member, ""]));
    this.#allowedSources = isComplete ? others : undefined;
  }

  get identity(): RepairLog["identity"] {
    return this.#log.identity;
  }

  /** Describes the progress of the repair. It names no keys, so it may be shown without authentication. */
  get state(): string {
    const source = this.#fetch?.source.toString(16);
    if (this.#isVerifying) return `verifying the copy from member ${source}`;
    const percent = this.#fetch?.percent;
    return percent === undefined
      ? "waiting for a copy from a healthy member"
      : `${percent}% copied from member ${source}`;
  }

  /** The state of this member's data, as status responses and metrics report it. */
  condition(): IntegrityCondition {
    const corruption = this.#cause.isRequested === true ? "" : this.#cause.reason;
    return IntegrityCondition.create({ ...this.#integrityFile.condition(), corruption, repairState: this.state });
  }

  /** Fetches a copy and stages it for the start to install. Without a source it changes nothing. */
  async run(network: PeerNetwork): Promise<"done" | "no-source"> {
    const { logger, tracer, clock } = this.#ports;
    const { reason, peers, isRequested } = this.#cause;
    const path = this.#settings.databasePath;
    const span = tracer?.startSpan("core.repair", { root: true, attributes: { "repair.requested": !!isRequested } });
    const startMs = clock.monotonicMs();
    logger.warn("repairing the database from another member", { path, reason });
    network.receive(this.#receiver());
    const initial = this.#settings.initialMembers.filter(({ id }) => this.#sources.has(id));
    network.setPeers(peers ?? initial.map(({ id, peerURLs }) => ({ member: id, urls: peerURLs })));
    const found = await this.#findCopy(network);
    if (found === undefined) {
      span?.end();
      return "no-source";
    }
    const source = found.source.toString(16);
    // The path to which the corrupt database was moved, if there was one.
    const aside = await this.#stageForInstall(found.copy);
    const { sizeBytes, message } = found.copy;
    span?.setAttributes({ "raft.peer": source, "raft.index": message.snapshot.index, "repair.bytes": sizeBytes });
    logger.warn("repaired the database", {
      "remote-peer-id": source,
      "snapshot-index": message.snapshot.index,
      size: formatGoBytes(sizeBytes),
      took: formatGoDuration(clock.monotonicMs() - startMs),
      ...(aside === undefined ? {} : { "set-aside": aside }),
    });
    await this.#integrityFile.addRepair({ reason, source, isRequested });
    span?.end();
    return "done";
  }

  /** @returns undefined when it gives up. */
  async #findCopy(network: PeerNetwork): Promise<{ source: MemberId; copy: FetchedCopy } | undefined> {
    const { clock } = this.#ports;
    let warnAtMs = clock.monotonicMs() + noSourceWarningMs;
    for (let pauseMs = retryMs.first; ; pauseMs = Math.min(2 * pauseMs, retryMs.max)) {
      for (const source of this.#sources.keys()) {
        const copy = await this.#tryCopy(source, network);
        if (copy !== undefined) return { source, copy };
      }
      if (pauseMs > 2 * retryMs.first) this.#log.includeOlderSegments();
      if (clock.monotonicMs() >= warnAtMs) {
        this.#logNoSource();
        if (this.#givesUp) return undefined;
        warnAtMs = clock.monotonicMs() + noSourceWarningMs;
      }
      await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
    }
  }

  async #tryCopy(source: MemberId, network: PeerNetwork): Promise<FetchedCopy | undefined> {
    const parts = {
      log: this.#log,
      files: this.#ports.files,
      work: this.#fileWork,
      ensureFreeSpace: (bytes: number) => this.#ensureFreeSpace(bytes),
    };
    const { databasePath } = this.#settings;
    this.#fetch = new CopyFetch({ source, databasePath }, parts, { clock: this.#ports.clock, network });
    try {
      if (this.#allowedSources?.includes(source) === false) {
        throw new Error("this member's log does not list it, so it may be left over from before --force-new-cluster");
      }
      const copy = await this.#fetch.run();
      this.#isVerifying = true;
      await this.#verify(copy);
      return copy;
    } catch (error) {
      const reason = this.#isVerifying
        ? `its copy failed the check here: ${describeObstacle(error)}`
        : describeObstacle(error);
      if (reason !== this.#sources.get(source)) {
        this.#ports.logger.info("skipped a source for the repair", { "remote-peer-id": source.toString(16), reason });
      }
      this.#sources.set(source, reason);
      this.#fetch = undefined;
      this.#isVerifying = false;
      return undefined;
    }
  }

  /** Verifies the copy on the store thread, so that liveness probes are answered meanwhile. */
  async #verify({ path, message }: FetchedCopy): Promise<void> {
    const { clock, logger } = this.#ports;
    const options = { path, lock: false, storeThread: this.#settings.hasStoreThread, ...storeMemoryOf(this.#settings) };
    // A failure of the store also rejects the scrub or the close.
    const store = openMvcc(options, { clock, logger, meter: silentMeter, fatal: () => {} });
    try {
      const { index, term } = store.applied;
      if (index !== message.snapshot.index || term !== message.snapshot.term) throw new Error("it is of another entry");
      await store.scrub({});
    } catch (error) {
      // A record that a bug has written is in every copy, and the rest is intact.
      if (!isProbableBug(error)) throw error;
    } finally {
      await store.close();
    }
  }

  /**
   * Deletes damaged files only if the copy needs their space and then fits. The source has verified
   * the copy by now.
   */
  async #ensureFreeSpace(sizeBytes: number): Promise<void> {
    const { databasePath } = this.#settings;
    let freeBytes = (await this.#ports.measureFreeBytes?.()) ?? Infinity;
    const bytesOf = (path: string): number =>
      databaseFilesOf(path).reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
    const files = [latestCorruptPath(databasePath), databasePath]
      .filter((path) => existsSync(path))
      .map((path) => ({ path, bytes: bytesOf(path) }));
    const deletableBytes = files.reduce((sum, { bytes }) => sum + bytes, 0);
    // No writes arrive meanwhile, so a copy that takes the place of the old file needs no reserve.
    if (freeBytes + deletableBytes < sizeBytes) throw new Error(`${formatGoBytes(sizeBytes)} do not fit on the disk`);
    for (const { path, bytes } of files) {
      if (freeBytes >= spaceForCopy(sizeBytes)) return;
      this.#ports.logger.warn("deleted a damaged database to make room for its replacement", { path });
      this.#ports.files.removeDatabase(path);
      freeBytes += bytes;
    }
  }

  /**
   * Stages the copy. A start installs the file that the WAL's snapshot record names, so a crash before that record is
   * written repeats the repair, and a later crash completes it.
   */
  async #stageForInstall({ path, message }: FetchedCopy): Promise<string | undefined> {
    const { databasePath } = this.#settings;
    await this.#fileWork.rename(path, receivedPath(databasePath, message.snapshot.index));
    this.#ports.files.removeDatabase(path);
    await this.#log.continueFrom(message);
    return this.#ports.files.setDatabaseAside();
  }

  #logNoSource(): void {
    const reasons = [...this.#sources].map(([member, reason]) => `${member.toString(16)}: ${reason}`);
    const next = this.#givesUp ? "checking this member's own" : "waiting for one";
    this.#ports.logger.error(`no healthy member provides a copy of the database; ${next}`, {
      path: this.#settings.databasePath,
      error: this.#cause.reason,
      members: reasons,
      advice: `Start the other members if they are down. ${restoreAdvice}`,
    });
  }

  #receiver(): PeerReceiver {
    const { member } = this.identity;
    // In each handshake, peers state their origin: the bootstrap or restore that their data descends from.
    const claim = statementDuringRepair(directoryOf(this.#ports.files));
    // The member list was lost with the database. So every member that connects becomes a source, on its own
    // connection.
    const addSource = (from: MemberId): void => void (this.#sources.has(from) || this.#sources.set(from, ""));
    return {
      origins: {
        claim: () => encodeStatement(claim),
        // Checks a peer's origin, and returns the reason to refuse its connection, if any.
        refusal: (from, text) => {
          const peerOrigin = decodeStatement(text);
          if (peerOrigin !== undefined && isConflict(claim, peerOrigin))
            return "its data comes from another restore or bootstrap";
          addSource(from);
          return undefined;
        },
      },
      message: addSource,
      linkLost: () => {},
      snapshot: (from, header, bytes) => (from === this.#fetch?.source ? this.#fetch.accept(header, bytes) : undefined),
      // The only peer request that is served during a repair asks for this member's condition, for diagnosis.
      answer: async (_, request) => {
        if (request[0] !== PeerRequestKind.condition) throw new Error("it is being repaired");
        const names = { memberId: member, memberName: this.#settings.name, version: buildVersion() };
        return MemberCondition.encode({ ...names, integrity: this.condition() });
      },
    };
  }
}
