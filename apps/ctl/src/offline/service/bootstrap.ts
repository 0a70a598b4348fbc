import { silentLogger } from "@quorate/common";
import { formatId } from "@quorate/common/internal";
import { bootstrapMember } from "@quorate/datadir/internal";
import { defineCommand } from "../../cli/command.js";
import { CommandFailure } from "../../command-failure.js";
import { badArguments } from "../../commands/message-forms.js";
import { restoreSpec } from "../../commands/offline-commands.js";
import { ExitCode } from "../../exit-codes.js";
import { clockOf, consoleLog } from "../console-log.js";
import { withFileFailures } from "../file-failure.js";
import { deriveIdentity } from "../new-member.js";
import { requireArguments, requireFlags } from "../offline-flags.js";
import { recordBootstrap, refuseExistingArchive, refuseSecondBootstrap } from "./earlier-cluster.js";
import { readServiceSettings } from "./environment-file.js";
import { findRunningPeers } from "./running-peers.js";
import { checkAbsolute, createServiceData } from "./service-data.js";

export const bootstrap = defineCommand({
  name: "bootstrap",
  short: "Lets a member that has ETCD_JOIN found a new, empty cluster",
  long: `Creates the data directory of a member of ETCD_INITIAL_CLUSTER. Run it once on each host, before the first start. The members can then start in any order.

A member with ETCD_JOIN and without data only ever joins a running cluster, so lost disks cannot turn into an empty cluster by accident.
Do not run this command again for a member that has lost its data: just start that member, or restore a backup if all are lost.
The command refuses if a peer has seen the member run, if ETCD_BACKUP_URL has a backup, or if it has left <environment file>.bootstrapped for this cluster.`,
  flags: { "environment-file": { kind: "strings", help: "the member's environment file (required)" } },
  async run(context) {
    requireArguments(context, 0);
    requireFlags(context, "environment-file");
    const { io } = context;
    const files = context.flags["environment-file"];
    const settings = readServiceSettings(files, context);
    checkAbsolute(settings, "data-dir");
    checkAbsolute(settings, "wal-dir");
    if (settings["initial-cluster"] === undefined || settings["initial-cluster-state"] === "existing")
      throw badArguments(
        "these settings are for joining an existing cluster, which needs no bootstrap: start the member",
      );
    const setting = (name: "name" | "initial-advertise-peer-urls" | "initial-cluster-token"): string =>
      settings[name] ?? restoreSpec.flags[name].default;
    const name = setting("name");
    const identity = await deriveIdentity(
      {
        name,
        "initial-advertise-peer-urls": setting("initial-advertise-peer-urls"),
        "initial-cluster": settings["initial-cluster"],
        "initial-cluster-token": setting("initial-cluster-token"),
      },
      silentLogger,
    );
    const peers = await withFileFailures(() => findRunningPeers(settings, io));
    const peer = peers.find(({ members }) => {
      const unstarted = members.filter(({ clientURLs }) => !clientURLs?.length);
      // A peer that has never had a quorum lists nobody as started.
      return unstarted.length < members.length && !unstarted.some((one) => one.name === name);
    });
    if (peer !== undefined) {
      throw new CommandFailure(
        ExitCode.Error,
        `member ${peer.name} runs a cluster that does not expect a first start of ${name}. Start ${name} without a bootstrap, and it joins that cluster.`,
      );
    }
    const [file = ""] = files;
    const described = `member ${name} of cluster ${formatId(identity.cluster)}`;
    refuseSecondBootstrap(file, described);
    await withFileFailures(() => refuseExistingArchive(settings, io));
    const target = { dataDir: settings["data-dir"] as string, walDir: settings["wal-dir"] };
    await createServiceData({ settings, files, target }, context, () =>
      bootstrapMember({ ...target, ...identity }, { clock: clockOf(io), logger: consoleLog(io) }),
    );
    const warning = recordBootstrap(file, described);
    if (warning !== undefined) context.warn(warning);
    context.printText((page) => page.line(`Member ${name} is ready to found cluster ${formatId(identity.cluster)}`));
    return undefined;
  },
});
