import type { AuthorityUse, MemberCondition } from "@quorate/proto/internal";
import { defineCommand } from "../cli/command.js";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Forms } from "../output/forms.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { diagnoseAll } from "./diagnose-all.js";

type Use = AuthorityUse & Readonly<{ member: string }>;

export const certificates = defineCommand({
  name: "certificates",
  short: "Shows which CAs the certificates of members and clients come from",
  long: `Lists each certificate authority with the members that trust it, the members' certificates that come from it, and the clients
that are connected with one of its certificates. If none is connected, it shows the last client of the past 25 hours.
A member forgets its clients when it restarts.

It fails if a member gives no report, because the list is then incomplete.`,
  group: "Cluster maintenance commands",
  async run(context) {
    if (context.args.length > 0) throw new CommandFailure(ExitCode.BadArguments, "the command takes no arguments");
    const { members, findings } = await diagnoseAll(await context.connect(), context.timeoutMs);
    const ambiguity = findings.find(({ kind }) => kind === "different-stores");
    if (ambiguity !== undefined) throw new CommandFailure(ExitCode.Error, ambiguity.sentence);
    const sorted = members.toSorted((a, b) => a.memberName.localeCompare(b.memberName));
    // A member that reports its authorities, even if it has none, also reports its settings.
    const missing = sorted.filter(({ settings }) => settings.length === 0).map(({ memberName }) => memberName);
    context.print(formsOf(sorted, missing));
    if (missing.length === 0) return undefined;
    const message = `the list is incomplete: no report from ${missing.join(", ")} (down, under repair or etcd)`;
    throw new CommandFailure(ExitCode.Error, sanitizeForTerminal(message));
  },
});

function formsOf(members: readonly MemberCondition[], missing: readonly string[]): Forms {
  const uses = members.flatMap(({ memberName, authorityUses }) =>
    authorityUses.map((use): Use => ({ ...use, member: memberName })),
  );
  const authorities = [...Map.groupBy(uses, ({ authority }) => authority)].sort(([a], [b]) => a.localeCompare(b));
  return {
    simple: (page) => {
      if (uses.length === 0 && missing.length === 0) page.line("No member uses TLS.");
      for (const [authority, ofAuthority] of authorities) {
        page.line(sanitizeForTerminal(authority));
        for (const line of describe(ofAuthority, missing.length === 0)) page.line(`  ${sanitizeForTerminal(line)}`);
      }
    },
    json: () => ({
      authorities: authorities.map(([authority, ofAuthority]) => ({
        authority,
        in_use: ofAuthority.some(({ trusted }) => !trusted),
        uses: ofAuthority.map(({ member, source, trusted, connections, subjects, closedTimeUs }) => ({
          member,
          source,
          trusted,
          ...(source === "client" && { connections: Number(connections), subjects: [...subjects] }),
          ...(closedTimeUs > 0n && { closed: timeOf(closedTimeUs) }),
        })),
      })),
      missing_members: [...missing],
    }),
  };
}

function describe(uses: readonly Use[], isComplete: boolean): string[] {
  const files = (label: string, selected: readonly Use[]): string[] =>
    [...Map.groupBy(selected, ({ source }) => source)].map(
      ([source, group]) => `${label} --${source} of ${group.map(({ member }) => member).join(", ")}`,
    );
  const {
    trusting = [],
    issued = [],
    clients = [],
  } = Object.groupBy(uses, ({ trusted, source }) =>
    trusted ? "trusting" : source === "client" ? "clients" : "issued",
  );
  return [
    ...files("Trusted in:", trusting),
    ...files("Issued:    ", issued),
    ...clients.map(({ member, subjects, connections, closedTimeUs }) => {
      const state = connections > 0n ? `connections: ${connections}` : `last connected ${timeOf(closedTimeUs)}`;
      return `Clients:    ${subjects.map((subject) => `"${subject}"`).join(", ")} at ${member} (${state})`;
    }),
    ...(isComplete && issued.length + clients.length === 0 ? ["No member and no recent client uses it."] : []),
  ];
}

function timeOf(timeUs: bigint): string {
  return new Date(Number(timeUs / 1000n)).toISOString().replace(/\.\d+/, "");
}
