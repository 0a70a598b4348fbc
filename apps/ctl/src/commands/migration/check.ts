import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../cli/command.js";
import { sanitizeForTerminal } from "../../output/terminal-text.js";
import { certificateFindings } from "./certificate-findings.js";
import { clusterFindings, findAuthentication } from "./cluster-findings.js";
import { compareFlag, costOfComparison } from "./compare-hashes.js";
import type { Finding } from "./finding.js";
import { peerFindings } from "./peer-findings.js";
import { releaseFindings } from "./release-findings.js";
import { clusterVersionOf, connectWithoutArguments, nameOf, type ClusterSurvey, surveyCluster } from "./survey.js";

/** A migration replaces the members of a running etcd cluster by Quorate members, one "swap" at a time. */
export const migrationCheck = defineCommand({
  name: "check",
  short: "Checks whether Quorate can safely join an etcd cluster",
  long: `Asks every member of an etcd cluster and changes nothing. Reports versions, health, v2 keys, alarms, quota,
authentication, certificates, peer URLs, and the requests that these etcd releases apply differently from Quorate. Fails if migration is unsafe.

One endpoint is enough if the members' advertised client URLs are reachable. With authentication, it needs the root role.
The members' data is compared only with --compare, because etcd applies no writes while it computes a hash.
Without that comparison, the command does not call the migration safe.`,
  flags: compareFlag,
  async run(context) {
    // The survey is the result of contacting each member. `runs` tells whether a member is etcd or Quorate.
    const survey = await surveyCluster(context, await connectWithoutArguments(context));
    if (context.flags.compare) context.warn(costOfComparison(survey));
    const authentication = await findAuthentication(survey);
    const clusterVersion = await clusterVersionOf(survey);
    const releases = survey.reached.filter(({ runs }) => runs === "etcd").map(({ status }) => status.version);
    const ofReleases = releaseFindings(releases, clusterVersion, authentication.isEnabled);
    const findings = [
      ...ofReleases.filter(({ check }) => check === "versions"),
      ...(await clusterFindings(survey, authentication, context.flags)),
      ...(await certificateFindings(survey)),
      ...(await peerFindings(survey)),
      ...ofReleases.filter(({ check }) => check !== "versions"),
    ];
    const isUnsafe = findings.some(({ result }) => result === "unsafe");
    const unverified = findUnverified(survey, context.flags);
    const upgrade = requiredUpgrade(findings);
    const rows = findings.map(({ result, check, message }) => [result, check, sanitizeForTerminal(message)] as const);
    context.print({
      simple(page) {
        for (const [result, check, message] of rows) page.line(`${result.padEnd(9)}${check.padEnd(16)}${message}`);
        if (!isUnsafe) page.line(releases.length > 0 ? (unverified ?? "Migration is safe.") : "No member runs etcd.");
      },
      table: () => ({ header: ["result", "check", "message"], rows }),
      json: () => ({
        safe: isUnsafe ? false : unverified === undefined ? true : null,
        required_upgrade: upgrade ?? null,
        cluster_version: clusterVersion,
        members: survey.reached.map(({ member, endpoint, runs, status }) => {
          return { id: member.ID.toString(16), name: member.name, endpoint, runs, version: status.version };
        }),
        authentication: { enabled: authentication.isEnabled, token_type: authentication.tokenType },
        findings,
      }),
    });
    if (!isUnsafe) return undefined;
    const advice = upgrade === undefined ? "" : `; upgrade all etcd members to ${upgrade} or later`;
    throw new CommandFailure(ExitCode.Error, `migration is unsafe${advice}`);
  },
});

/** @returns the caveat to print if no obstacle was found, or undefined if the data of all members was compared. */
function findUnverified({ reached }: ClusterSurvey, { compare }: Readonly<{ compare: boolean }>): string | undefined {
  const found = "No obstacle was found, but";
  if (!compare) return `${found} the members' data has not been compared. Add --compare before the first swap.`;
  const learners = reached.filter(({ member }) => member.isLearner).map(nameOf);
  if (learners.length === 0) return undefined;
  return sanitizeForTerminal(`${found} this command cannot compare the data of learners: ${learners.join(", ")}.`);
}

/** The newest etcd release that an unsafe finding asks for, which therefore resolves all such findings. */
function requiredUpgrade(findings: readonly Finding[]): string | undefined {
  const upgrades = findings.flatMap(({ result, upgrade }) => (result === "unsafe" ? (upgrade ?? []) : []));
  return upgrades.sort((a, b) => a.localeCompare(b, "en", { numeric: true })).at(-1);
}
