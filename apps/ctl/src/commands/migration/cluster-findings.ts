import { ClientError, rpcs } from "@quorate/client";
import { errorText } from "../../connection/go-error.js";
import { compareHashes, costOfComparison, linearizableRead } from "./compare-hashes.js";
import type { Finding } from "./finding.js";
import { nameFindings } from "./name-findings.js";
import { quotaFinding } from "./quota-finding.js";
import { nameOf, type ReachedMember, type ClusterSurvey } from "./survey.js";
import { v2Finding } from "./v2-finding.js";

/** A finding without the name of its check. */
type Verdict = readonly [result: Finding["result"], message: string];

/** How clients authenticate. The token type is known only from a token. */
export type Authentication = Readonly<{ isEnabled: boolean; tokenType: "simple" | "jwt" | "unknown" }>;

/**
 * Checks the members' state. Only the login and the user and role lists go through the Raft log. A "swap" in the
 * messages is the replacement of one etcd member by a Quorate member. `survey` is the result of contacting each member.
 */
export async function clusterFindings(
  survey: ClusterSurvey,
  authentication: Authentication,
  { compare }: Readonly<{ compare: boolean }>,
): Promise<Finding[]> {
  const toFindings = (check: Finding["check"], verdicts: readonly Verdict[]) =>
    verdicts.map(([result, message]): Finding => ({ check, result, message }));
  return [
    ...toFindings("health", await health(survey)),
    ...toFindings("hashes", [compare ? await hashes(survey) : notCompared(survey)]),
    await v2Finding(survey),
    ...toFindings("alarms", [alarms(survey)]),
    await quotaFinding(survey),
    ...toFindings("authentication", [tokens(authentication), ...(await authRevisions(survey))]),
    ...(await nameFindings(survey)),
  ];
}

/**
 * Detects authentication by trying a login. AuthStatus would go through the Raft log, where it crashes etcd before
 * 3.4.31.
 */
export async function findAuthentication({ session, timeoutMs }: ClusterSurvey): Promise<Authentication> {
  const { credentials } = session;
  const login = credentials !== undefined && "user" in credentials ? credentials : { user: "", password: "" };
  let token = credentials !== undefined && "token" in credentials ? credentials.token : "";
  try {
    const request = { name: login.user, password: login.password };
    ({ token } = await session.client.call(rpcs.authenticate, request, { timeoutMs }));
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code !== "etcd/authentication-failed") return { isEnabled: false, tokenType: "unknown" };
  }
  if (token === "") return { isEnabled: true, tokenType: "unknown" };
  return { isEnabled: true, tokenType: token.split(".").length === 3 ? "jwt" : "simple" };
}

async function health(survey: ClusterSurvey): Promise<Verdict[]> {
  const problems = survey.unreached.map((one) => `${nameOf(one)} cannot be reached (${one.reason}).`);
  for (const one of survey.reached) {
    const read = one.member.isLearner ? undefined : await linearizableRead(survey, one);
    if (read instanceof Error) problems.push(`${nameOf(one)} serves no linearizable read (${errorText(read)}).`);
    if (one.status.downgradeInfo?.enabled)
      problems.push(`${nameOf(one)} has a downgrade enabled. Cancel or finish it.`);
  }
  if (problems.length > 0) return problems.map((problem) => ["unsafe", problem]);
  const voters = survey.reached.filter(({ member }) => !member.isLearner).length;
  const healthy: Verdict = ["ok", `All members respond: ${survey.reached.map(nameOf).join(", ")}.`];
  if (voters > 2) return [healthy];
  return [healthy, ["warning", "With fewer than three voting members, the cluster is unavailable during each swap."]];
}

function notCompared(survey: ClusterSurvey): Verdict {
  return ["warning", `Not compared. Add --compare at a quiet time before the first swap. ${costOfComparison(survey)}`];
}

async function hashes(survey: ClusterSurvey): Promise<Verdict> {
  const found = await compareHashes(survey);
  if ("reason" in found) return ["unsafe", `The hashes cannot be compared: ${found.reason}.`];
  if (new Set(found.hashes.values()).size === 1) {
    return ["ok", `Equal at revision ${found.revision} on ${[...found.hashes.keys()].map(nameOf).join(", ")}.`];
  }
  const list = [...found.hashes].map(([one, hash]) => `${nameOf(one)} ${hash}`).join(", ");
  return ["unsafe", `Different at revision ${found.revision}: ${list}. Replace the members that differ first.`];
}

function alarms({ reached }: ClusterSurvey): Verdict {
  const errors = reached.flatMap(({ status }) => status.errors);
  const active = new Set(errors.flatMap((error) => /alarm:\s*(\w+)/.exec(error)?.[1] ?? []));
  if (active.size === 0) return ["ok", "None."];
  return ["unsafe", `${[...active].join(" and ")} is active. Remove the cause and run "alarm disarm".`];
}

function tokens({ isEnabled, tokenType }: Authentication): Verdict {
  if (!isEnabled) return ["ok", "Disabled."];
  if (tokenType === "simple") return ["ok", "Enabled, with simple tokens. Clients log in again after a swap."];
  const advice = "Quorate members need etcd's --auth-token setting and keys.";
  if (tokenType === "jwt") return ["note", `Enabled, with JWT tokens. ${advice}`];
  return ["note", `Enabled. The token type shows only with --user. With JWT, ${advice}`];
}

/**
 * Compares the auth revisions, because HashKV does not cover users and roles. A mismatch is checked twice, since a
 * change may be in progress.
 */
async function authRevisions(survey: ClusterSurvey): Promise<Verdict[]> {
  const read = async (one: ReachedMember): Promise<string[][]> => {
    const revision = /^etcd_debugging_auth_revision (\S+)$/m.exec((await survey.fetchText(one, "/metrics")) ?? "")?.[1];
    return revision === undefined ? [] : [[nameOf(one), revision]];
  };
  let found: string[][] = [];
  for (let attempt = 0; attempt < 2; attempt++) {
    found = (await Promise.all(survey.reached.filter(({ runs }) => runs === "etcd").map(read))).flat();
    if (new Set(found.map(([, revision]) => revision)).size < 2) return [];
  }
  const list = found.map((pair) => pair.join(" ")).join(", ");
  return [["unsafe", `The auth revisions differ: ${list}. Replace the members that differ first.`]];
}
