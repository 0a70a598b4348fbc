import { ClientError } from "@quorate/client";
import { DiagnoseResponse, Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { splitAdvice } from "@quorate/proto/internal/advice";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { diagnoseAll } from "./diagnose-all.js";
import { causesOf, printCauses, severityOf } from "./diagnose-causes.js";
import { type CommandFormat, commandFormatOf } from "./diagnose-commands.js";
import { findingsOf, isOutage, probeEndpoints } from "./probe-endpoints.js";
import { corruptEndpoints, repairingEndpoints } from "./repairing-endpoints.js";

const probeMsMax = 2000;

export const diagnose = defineCommand({
  name: "diagnose",
  short: "Diagnoses cluster problems and suggests fixes",
  long: `Collects the state of all members through all endpoints and reports the causes of problems, most severe first, such as a faulty link,
a slow disk, a shortage of CPU time or memory, or an unreachable member. Each has its symptoms, the cluster's response and one action.
The commands in an action repeat the endpoints, TLS files and user name that were given as flags, but no password or token.

If no member can give a diagnosis, it reports which endpoints are unreachable or have no leader, and fails.
Otherwise it succeeds whatever it finds, unless --check is given.`,
  group: "Cluster maintenance commands",
  flags: { check: { kind: "bool", help: "fail if there is a warning or a critical finding" } },
  async run(context) {
    const { timeoutMs } = context;
    const format = commandFormatOf(context);
    const session = await context.connect();
    try {
      const response = await diagnoseAll(session, timeoutMs);
      const worst = Math.max(Severity.NOTE, ...response.findings.map(({ severity }) => severity));
      if (!context.flags.check || worst === Severity.NOTE) return formsOf(response, format);
      context.print(formsOf(response, format));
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
      if (findings.length > 0) context.print(formsOf(DiagnoseResponse.create({ findings }), format));
      throw error; // the diagnosis is incomplete
    }
  },
});

/** Returns a printer of the response for each --write-out format. */
function formsOf(response: DiagnoseResponse, format: CommandFormat): Forms {
  const { findings, members } = response;
  return {
    simple: (page) => {
      if (findings.length === 0) page.line(`No problems found. Members checked: ${members.length}`);
      printCauses(page, causesOf(response), format);
      if (response.analysis?.risk) page.line(sanitizeForTerminal(response.analysis.risk));
      if (members.some(({ version }) => version !== "")) page.line(`Versions: ${versionsOf(members)}`);
      for (const line of settingLines(members)) page.line(sanitizeForTerminal(line));
    },
    json: () => messageJson(DiagnoseResponse.name, response),
    protobuf: () => DiagnoseResponse.encode(response),
    table: () => ({ header: ["severity", "what", "advice"], rows: findings.map((one) => rowOf(one, format)) }),
  };
}

/** Lists each version with its members. Unresponsive members and etcd report no version. */
function versionsOf(members: readonly MemberCondition[]): string {
  const groups = Map.groupBy(members, ({ version }) => version || "unknown");
  const texts = [...groups].map(([version, group]) => `${version} (${group.map((one) => one.memberName).join(", ")})`);
  return sanitizeForTerminal(texts.join(", "));
}

/** Says where each setting comes from, unless it is the default. A cluster without cluster settings gets no lines. */
function settingLines(members: readonly MemberCondition[]): string[] {
  const all = members.flatMap(({ memberName, clusterSettings }) =>
    clusterSettings.map((one) => ({ ...one, memberName })),
  );
  if (!all.some(({ source }) => source === "cluster")) return [];
  const given = all.filter(({ source }) => source !== "default");
  return [...Map.groupBy(given, ({ name, value, source }) => `Setting ${name}=${value} (${source}`)].map(
    ([text, group]) =>
      `${text}${group.length < members.length ? `, at ${group.map((one) => one.memberName).join(", ")}` : ""})`,
  );
}

function rowOf(finding: Finding, format: CommandFormat): string[] {
  const advice = splitAdvice(finding.advice).map(({ kind, text }) => (kind === "command" ? `"${format(text)}"` : text));
  return [severityOf(finding), sanitizeForTerminal(finding.sentence), sanitizeForTerminal(advice.join(" "))];
}
