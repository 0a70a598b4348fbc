import { ClientError, rpcs } from "@quorate/client";
import { type DiagnoseRequest, DiagnoseResponse, Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { CommandFailure } from "../command-failure.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { causesOf, printCauses, severityOf, withFindings } from "./diagnose-causes.js";
import { findDifferentStores, groupByStore, hasQuorum, conditionsToRelay } from "./diagnose-views.js";
import { describeLeaderless, findingsOf, findUnusable, isOutage, probeEndpoints } from "./probe-endpoints.js";
import { corruptEndpoints, repairingEndpoints } from "./repairing-endpoints.js";

const probeMsMax = 2000;
/**
 * Once a quorum has responded, the command waits for another endpoint only if it responds to a probe within this time.
 */
const livenessTimeoutMs = 1000;

export const diagnose = defineCommand({
  name: "diagnose",
  short: "Diagnoses cluster problems and suggests fixes",
  long: `Collects the state of all members through all endpoints and reports the causes of problems, most severe first, such as a faulty link,
a slow disk, a shortage of CPU time or memory, or an unreachable member. Each has its symptoms, the cluster's response and one action.

If no member can give a diagnosis, it reports which endpoints are unreachable or have no leader, and fails.
Otherwise it succeeds whatever it finds, unless --check is given.`,
  group: "Cluster maintenance commands",
  flags: { check: { kind: "bool", help: "fail if there is a warning or a critical finding" } },
  async run(context) {
    const { timeoutMs } = context;
    const session = await context.connect();
    try {
      const response = await diagnoseAll(session, timeoutMs);
      const worst = Math.max(Severity.NOTE, ...response.findings.map(({ severity }) => severity));
      if (!context.flags.check || worst === Severity.NOTE) return formsOf(response);
      context.print(formsOf(response));
      throw new CommandFailure(
        ExitCode.Error,
        `the diagnosis has ${worst === Severity.WARNING ? "a warning" : "a critical finding"}`,
      );
    } catch (error) {
      if (!(error instanceof ClientError) || !isOutage(error)) throw error;
      const anonymous = await context.connectTo({ user: "", password: "", "auth-jwt-token": "" });
      const probes = await probeEndpoints(anonymous, Math.min(timeoutMs, probeMsMax));
      const unreachable = probes.filter(({ state }) => state === "unreachable").map((probe) => probe.endpoint);
      const [repairing, corrupt] = await Promise.all([
        repairingEndpoints(context, unreachable),
        corruptEndpoints(context, unreachable),
      ]);
      for (const one of corrupt.filter((found) => !repairing.includes(found))) {
        context.warn(`The member at ${one} cannot read its data, and accepts no requests. Ask another member.`);
      }
      for (const one of repairing) {
        context.warn(`The member at ${one} is repairing its database, and accepts no requests until it has finished.`);
      }
      const findings = findingsOf(probes);
      if (findings.length > 0) context.print(formsOf(DiagnoseResponse.create({ findings })));
      throw error; // the diagnosis is incomplete
    }
  },
});

/**
 * Queries all endpoints, and has the member with the most complete view analyze their reports.
 * @throws ClientError if no endpoint responds.
 */
async function diagnoseAll(session: Session, timeoutMs: number): Promise<DiagnoseResponse> {
  // Retries would delay the result if a member is stopped. Only writes can opt out of them, so the call is declared a
  // write.
  const rpc = session.endpoints.length > 1 ? ({ ...rpcs.diagnose, effect: "write" } as const) : rpcs.diagnose;
  const requestDiagnosis = (endpoint: string, request: DiagnoseRequest, signal?: AbortSignal) =>
    session.call(rpc, request, { endpoint, timeoutMs, signal, retryWrites: "never", isQuiet: true }).then(
      (response) => ({ endpoint, response }),
      (error: unknown) => {
        if (error instanceof ClientError) return { endpoint, error };
        throw error;
      },
    );
  // Resolves when a diagnosis arrives that covers a quorum of the members.
  const quorum = Promise.withResolvers<void>();
  const leaderless = new Set<string>();
  const results = await Promise.all(
    [...new Set(session.endpoints)].sort().map(async (endpoint) => {
      const cancellation = new AbortController();
      void quorum.promise.then(() => abortIfUnresponsive(session, endpoint, cancellation));
      // A partitioned member blocks a call with an auth token that it has not seen. It checks for a leader before it
      // checks the token, so a probe still reveals that it has no leader.
      void quorum.promise.then(async () => {
        if (cancellation.signal.aborted) return;
        const [probe] = await probeEndpoints({ client: session.client, endpoints: [endpoint] }, livenessTimeoutMs);
        if (probe?.state === "no-leader") leaderless.add(endpoint);
      });
      const result = await requestDiagnosis(endpoint, {}, cancellation.signal);
      cancellation.abort();
      if ("response" in result && hasQuorum(result)) quorum.resolve();
      return result;
    }),
  );
  const failures = results.filter((result) => "error" in result);
  // A store is an independent copy of the data with its own history. Misconfigured endpoints can serve several. A view
  // is the diagnosis from one endpoint.
  const stores = groupByStore(results.filter((result) => "response" in result));
  const [views = []] = stores;
  const [best] = views;
  if (best === undefined) throw (failures.find(({ error }) => !isOutage(error)) ?? failures[0])?.error;
  // Pass on what the other endpoints have reported about members that the best one cannot reach.
  const members = conditionsToRelay(views);
  const merged = members.length === 0 ? best : await requestDiagnosis(best.endpoint, { relayed: { members } });
  const { response } = "response" in merged ? merged : best;
  const memberIds = failures.length > 0 ? await memberIdsByAddress(session, best.endpoint) : undefined;
  const unusable = failures.flatMap(({ endpoint, error }) => {
    const found = leaderless.has(endpoint)
      ? [describeLeaderless([endpoint], Severity.WARNING)]
      : findUnusable(endpoint, error);
    return found.map((finding) => ({ finding, member: memberIds?.get(addressOf(endpoint)) }));
  });
  return withFindings(response, findDifferentStores(stores), unusable);
}

/** Maps advertised client addresses to member IDs. The map is empty if the request fails. */
async function memberIdsByAddress({ client }: Session, endpoint: string): Promise<ReadonlyMap<string, bigint>> {
  try {
    const { members } = await client.call(rpcs.memberList, {}, { endpoint, timeoutMs: livenessTimeoutMs });
    return new Map(members.flatMap(({ ID, clientURLs }) => clientURLs.map((url) => [addressOf(url), ID] as const)));
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return new Map();
  }
}

function addressOf(url: string): string {
  return url.replace(/^\w+:\/\//, "");
}

/**
 * Aborts a diagnosis if its endpoint is down. A partitioned member is slow to diagnose, but lists the members at once.
 */
async function abortIfUnresponsive(
  { client }: Session,
  endpoint: string,
  cancellation: AbortController,
): Promise<void> {
  const options = { endpoint, timeoutMs: livenessTimeoutMs, signal: cancellation.signal };
  await client.call(rpcs.memberList, {}, options).catch((error: unknown) => {
    if (error instanceof ClientError && error.code === "client/deadline") cancellation.abort();
  });
}

/** Returns a printer of the response for each --write-out format. */
function formsOf(response: DiagnoseResponse): Forms {
  const { findings, members } = response;
  return {
    simple: (page) => {
      if (findings.length === 0) page.line(`No problems found. Members checked: ${members.length}`);
      printCauses(page, causesOf(response));
      if (response.analysis?.risk) page.line(sanitizeForTerminal(response.analysis.risk));
      if (members.some(({ version }) => version !== "")) page.line(`Versions: ${versionsOf(members)}`);
    },
    json: () => messageJson(DiagnoseResponse.name, response),
    protobuf: () => DiagnoseResponse.encode(response),
    table: () => ({ header: ["severity", "what", "advice"], rows: findings.map(rowOf) }),
  };
}

/** Lists each version with its members. Unresponsive members and etcd report no version. */
function versionsOf(members: readonly MemberCondition[]): string {
  const groups = Map.groupBy(members, ({ version }) => version || "unknown");
  const texts = [...groups].map(([version, group]) => `${version} (${group.map((one) => one.memberName).join(", ")})`);
  return sanitizeForTerminal(texts.join(", "));
}

function rowOf(finding: Finding): string[] {
  return [severityOf(finding), sanitizeForTerminal(finding.sentence), sanitizeForTerminal(finding.advice)];
}
