import { statSync } from "node:fs";
import { formatGoBytes, type Logger, lookUpAddresses, type MemberId } from "@quorate/common";
import {
  checkIntegrity,
  checkTarget,
  describeMismatch,
  type Identity,
  identityOf,
  type MemberRecord,
  missingLocal,
  parseInitialCluster,
  parseUrls,
  restoreSnapshot,
  sharedUrl,
  statusOf,
  whyDifferent,
} from "@quorate/datadir";
import { CommandFailure } from "../command-failure.js";
import { badArguments } from "../commands/message-forms.js";
import { restoreSpec, statusSpec } from "../commands/offline-forms.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../frame/command.js";
import { formNamed } from "../output/forms.js";
import { Progress } from "../output/progress.js";
import { clockOf, consoleLog } from "./console-log.js";
import { withFileFailures } from "./file-failure.js";
import { offlineValues } from "./offline-flags.js";
import { readDatabase } from "./readable-file.js";
import { whenFree } from "./wait-for-file.js";

const status = defineCommand({
  ...statusSpec,
  async run(context) {
    const [path = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("snapshot status requires exactly one argument");
    formNamed(offlineValues(context)["write-out"]);
    const found = await withFileFailures(() => {
      checkFile(path);
      return whenFree(path, { world: context.world, timeoutMs: undefined, tells: false }, () => read(path));
    });
    const { hash, revision, totalKeys, bytes } = found;
    const version = found.storageVersion ?? "";
    return {
      simple: (page) =>
        page.line(`${hash.toString(16)}, ${revision}, ${totalKeys}, ${formatGoBytes(bytes)}, ${version}`),
      fields: (page) =>
        page
          .field("Hash", hash)
          .field("Revision", revision)
          .field("Keys", totalKeys)
          .field("Size", bytes)
          .field("Version", version),
      json: () => ({ hash, revision, totalKey: totalKeys, totalSize: bytes, version }),
      table: () => ({
        header: ["hash", "revision", "total keys", "total size", "version"],
        rows: [[hash.toString(16), String(revision), String(totalKeys), formatGoBytes(bytes), version]],
      }),
    };
  },
});

function read(path: string) {
  return readDatabase(path, (database, at) => {
    checkIntegrity(path, at);
    return { ...statusOf(database), bytes: database.dataBytes };
  });
}

/** Says what etcd's tool says of files that cannot be databases. @throws CommandFailure */
function checkFile(path: string): void {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) throw new CommandFailure(ExitCode.Error, `stat ${path}: no such file or directory`);
  if (stat.isFile() && stat.size === 0) throw new CommandFailure(ExitCode.Error, `write ${path}: bad file descriptor`);
  if (!stat.isFile() || stat.size < smallestDatabase) throw new CommandFailure(ExitCode.Error, "invalid database");
}

/** Both kinds have several pages of at least this many bytes. */
const smallestDatabase = 512;

/** Revisions stay below 2^53. Half of that is left for those of the snapshot and the future. */
const bumpMax = 2 ** 52;

const restore = defineCommand({
  ...restoreSpec,
  async run(context) {
    const [path = ""] = context.args;
    const { flags, world } = context;
    if (context.args.length !== 1) throw badArguments("snapshot restore requires exactly one argument");
    const bump = Number(flags["bump-revision"]);
    if (bump > 0 !== flags["mark-compacted"]) {
      throw badArguments("--mark-compacted required if --revision-bump > 0");
    }
    if (bump > bumpMax) throw badArguments(`--bump-revision must not exceed ${bumpMax}`);
    const target = {
      dataDir: flags["data-dir"] === "" ? `${flags.name}.etcd` : flags["data-dir"],
      walDir: flags["wal-dir"] === "" ? undefined : flags["wal-dir"],
    };
    const log = consoleLog(world);
    const progress = new Progress(world);
    const identity = await identify(flags, log);
    await withFileFailures(async () => {
      checkTarget(target);
      const places = {
        path,
        "wal-dir": target.walDir ?? `${target.dataDir}/member/wal`,
        "data-dir": target.dataDir,
        "snap-dir": `${target.dataDir}/member/snap`,
        "initial-memory-map-size": Number(flags["initial-memory-map-size"]),
      };
      log.info("restoring snapshot", places);
      const restored = await restoreSnapshot(
        {
          ...target,
          snapshot: path,
          member: identity.member,
          cluster: identity.cluster,
          members: identity.members.map(recordOf),
          skipsDigest: flags["skip-hash-check"],
          bumpRevision: bump > 0 ? bump : undefined,
          onProgress: (changes) => progress.show(() => `${changes} changes restored`),
        },
        { clock: clockOf(world), logger: log },
      ).finally(() => progress.end());
      log.info("Trimming membership information from the backend...");
      for (const { id, peerUrls } of identity.members) {
        log.info("added member", {
          "cluster-id": hex(identity.cluster),
          "local-member-id": "0",
          "added-peer-id": hex(id),
          "added-peer-peer-urls": peerUrls,
          "added-peer-is-learner": false,
        });
      }
      if (bump > 0) {
        const latest = restored.revision - bump;
        log.info("bumping latest revision", {
          "latest-revision": latest,
          "bump-amount": bump,
          "new-latest-revision": restored.revision,
        });
        log.info("marking revision compacted", { revision: restored.revision });
      }
      log.info("restored snapshot", places);
    });
    return undefined;
  },
});

const hex = (id: bigint): string => id.toString(16);

const recordOf = ({ id, name, peerUrls }: Identity["members"][number]): MemberRecord => ({
  id: id as MemberId,
  name,
  peerURLs: peerUrls,
  clientURLs: [],
  isLearner: false,
});

/** Derives who the new member is, as its first start would. @throws CommandFailure */
async function identify(
  flags: Readonly<Record<"name" | "initial-cluster" | "initial-cluster-token" | "initial-advertise-peer-urls", string>>,
  log: Logger,
): Promise<Identity> {
  const cluster = parseInitialCluster(flags["initial-cluster"]);
  if (typeof cluster === "string") throw new CommandFailure(ExitCode.Error, cluster);
  const advertised = parseUrls(flags["initial-advertise-peer-urls"].split(","));
  if (advertised.kind === "invalid") throw new CommandFailure(ExitCode.Error, advertised.reason);
  const { name } = flags;
  const missing = missingLocal(cluster, name);
  if (missing !== undefined) throw new CommandFailure(ExitCode.Error, missing);
  const listed = cluster.get(name) ?? [];
  const texts = (urls: typeof listed): string[] => urls.map(({ text }) => text);
  const difference = await whyDifferent(texts(advertised.urls), texts(listed), async (host) => {
    if (host === "localhost") return host; // left as it is, as etcd does
    const addresses = await lookUpAddresses(host);
    const url = [...advertised.urls, ...listed].find((one) => one.host === host)?.text;
    log.info("resolved URL Host", { url, host, "resolved-addr": addresses[0] });
    return addresses;
  });
  const wrong = describeMismatch({ name, listed, advertised: advertised.urls }, difference) ?? sharedUrl(cluster);
  if (wrong !== undefined) throw new CommandFailure(ExitCode.Error, wrong);
  return identityOf(cluster, flags["initial-cluster-token"], name) as Identity;
}

export const snapshot = defineCommand({
  name: "snapshot",
  short: "Manages etcd node snapshots",
  commands: [restore, status],
});
