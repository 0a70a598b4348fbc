import { type DiagnoseResponse, Finding_Severity as Severity } from "@quorate/proto";
import { CauseAnalysis, type Finding } from "@quorate/proto/internal";
import { splitAdvice } from "@quorate/proto/internal/advice";
import type { OutputWriter } from "../output/output-writer.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import type { CommandFormat } from "./diagnose-commands.js";

/** A root cause, the findings that follow from it, and the cluster's automatic reactions to it. */
type Cause = { finding: Finding; symptoms: Finding[]; reactions: string[] };

/** A finding about an endpoint, and the member that advertises it. */
export type EndpointFinding = Readonly<{ finding: Finding; member: bigint | undefined }>;

const severityNames = new Map(Object.entries(Severity).map(([name, value]) => [value as number, name]));

/** Returns the analyzed causes. If no member responded, there is no analysis, and each finding is its own cause. */
export function causesOf({ analysis, findings }: DiagnoseResponse): Cause[] {
  if (analysis === undefined) return findings.map(standaloneCause);
  return analysis.causes.filter((cause): cause is Cause => cause.finding !== undefined);
}

/**
 * Merges the client's own findings into a diagnosis. An endpoint that does not respond becomes a symptom of its
 * member's fault, if one is known.
 */
export function withFindings(
  response: DiagnoseResponse,
  clusterFindings: readonly Finding[],
  endpoints: readonly EndpointFinding[],
): DiagnoseResponse {
  const findings = [...clusterFindings, ...response.findings, ...endpoints.map(({ finding }) => finding)];
  findings.sort((a, b) => b.severity - a.severity);
  const known = causesOf(response);
  // These kinds of findings can explain why a member does not respond.
  const causeOf = ({ member }: EndpointFinding): Cause | undefined =>
    known.find(
      ({ finding: { kind, memberIds } }) =>
        /^(member-away|peer-refused|cut-link|slow-link|repairing|cpu-)/.test(kind) &&
        memberIds.some((id) => id === member),
    );
  // The endpoint findings that follow from `cause`. With undefined, those that have no known cause.
  const explainedBy = (cause: Cause | undefined): Finding[] =>
    endpoints.filter((one) => causeOf(one) === cause).map(({ finding }) => finding);
  const causes = [
    ...clusterFindings.map(standaloneCause),
    ...known.map((cause) => ({ ...cause, symptoms: [...cause.symptoms, ...explainedBy(cause)] })),
    ...explainedBy(undefined).map(standaloneCause),
  ];
  causes.sort((a, b) => b.finding.severity - a.finding.severity);
  return { ...response, findings, analysis: CauseAnalysis.create({ ...response.analysis, causes }) };
}

/** Each advised command gets a line of its own, so that it can be copied. */
export function printCauses(page: OutputWriter, causes: readonly Cause[], format: CommandFormat): void {
  const detail = (label: string, text: string): void =>
    void page.line(`          ${label.padEnd(10)}${sanitizeForTerminal(text)}`);
  const withCommands = (label: string, advice: string): void => {
    for (const [at, { kind, text }] of splitAdvice(advice).entries())
      detail(at === 0 ? label : "", kind === "command" ? `  ${format(text)}` : text);
  };
  for (const { finding, symptoms, reactions } of causes) {
    page.line(`${severityOf(finding)}  ${sanitizeForTerminal(finding.sentence)}`);
    for (const { kind, sentence, advice } of symptoms) {
      detail("Symptom:", sentence);
      if (kind === "slow-request") withCommands("", advice);
    }
    for (const reaction of reactions) detail("Response:", reaction);
    withCommands("Action:", finding.advice);
  }
}

export function severityOf({ severity }: Finding): string {
  return (severityNames.get(severity) ?? "").padEnd(8);
}

function standaloneCause(finding: Finding): Cause {
  return { finding, symptoms: [], reactions: [] };
}
