import { basename, resolve } from "node:path";
import { readTlsFiles } from "@quorate/common";
import { certificatesIn, commonNameOf, subjectAltNames } from "@quorate/common/internal";
import type { X509Certificate } from "node:crypto";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import { badArguments } from "../../commands/message-forms.js";
import type { ProcessIo } from "../../process-io.js";
import { withFileFailures } from "../file-failure.js";
import {
  authorityDays,
  createAuthority,
  daysFlag,
  daysOf,
  issue,
  readAuthority,
  readNamedFile,
  type Subject,
} from "./authority.js";
import { parseHost } from "./hosts.js";
import { refuseExisting, writePrivateFiles } from "./private-files.js";

const flags = {
  "ca-cert": { kind: "string", default: "ca.crt", help: "file with the CA's certificate, and any CAs above it" },
  "ca-key": { kind: "string", default: "ca.key", help: "file with the CA's key" },
  "common-name": { kind: "string", help: "the user's name (default: the last part of <name>)" },
  "no-common-name": { kind: "bool", help: "leave out the common name, as HTTP clients need" },
  hosts: { kind: "strings", help: "DNS names and IP addresses of a member or another server" },
  days: daysFlag,
  renew: { kind: "bool", help: "replace existing files, and keep the certificate's names unless they are given" },
  authority: { kind: "bool", help: "create a new CA instead, by default for ten years" },
} as const;

type Context = CommandContext<typeof flags>;

export const certificate = defineCommand({
  name: "certificate",
  usage: "<name>...",
  short: "Issues or renews certificates for users and members",
  long: `Writes <name>.crt and a new key <name>.key, which only you can read. Run it in the folder admin that "deploy" has written:

  quorateutl certificate app                           for the user app
  quorateutl certificate browser --no-common-name      for an HTTP client, which logs in with a password
  quorateutl certificate --renew root ../*/member.crt  for root and all members, with the same names as before

Only --renew replaces a file.`,
  flags,
  async run(context) {
    const { flags, io } = context;
    const names = [...new Set(context.args.map((name) => name.replace(/\.(crt|key)$/, "")))];
    checkArguments(context, names);
    const days = flags.authority && !context.isGiven("days") ? authorityDays : daysOf(flags.days);
    const files = new Map<string, string>();
    const lines: string[] = [];
    await withFileFailures(async () => {
      const paths = names.flatMap((name) => [`${name}.crt`, `${name}.key`]);
      if (!flags.renew) refuseExisting(paths, flags.authority ? "choose another name" : "pass --renew to replace it");
      const authority = flags.authority ? undefined : readAuthority(flags["ca-cert"], flags["ca-key"], io);
      for (const name of names) {
        const subject = subjectOf(name, context);
        const { cert, key } =
          authority === undefined
            ? (await createAuthority(subject.commonName, days, io)).signer
            : await issue(authority, { ...subject, days }, io);
        files.set(`${name}.key`, key).set(`${name}.crt`, cert);
        const [made] = certificatesIn(cert) as [X509Certificate];
        const owner = [...made.subject.split("\n"), ...subject.hosts].join(", ");
        lines.push(`Wrote ${name}.crt and ${name}.key for ${owner}, valid until ${made.validToDate.toISOString()}`);
      }
      writePrivateFiles(files, io);
    });
    context.printText((page) => {
      for (const line of lines) page.line(line);
    });
    return undefined;
  },
});

function checkArguments(context: Context, names: readonly string[]): void {
  const { flags } = context;
  if (names.length === 0 || names.some((name) => /(^|\/)\.{0,2}$/.test(name)))
    throw badArguments("certificate needs the name of a user, or a path such as ../m1/member");
  if (flags["no-common-name"] && context.isGiven("common-name"))
    throw badArguments("only one of --common-name and --no-common-name can be given");
  const other = ["renew", "hosts", "no-common-name", "ca-cert", "ca-key"].find((flag) => context.isGiven(flag));
  if (flags.authority && other !== undefined) throw badArguments(`--authority cannot be combined with --${other}`);
  if (flags.renew && names.some((name) => resolve(`${name}.key`) === resolve(flags["ca-key"])))
    throw badArguments("--renew would destroy the CA's key: create a new CA with --authority, under another name");
}

function subjectOf(name: string, context: Context): Subject {
  const { flags, io } = context;
  const before = flags.renew
    ? readSubject(`${name}.crt`, io)
    : { commonName: basename(name), organization: "", hosts: [] };
  const commonName =
    flags["no-common-name"] || context.isGiven("common-name") ? flags["common-name"] : before.commonName;
  return {
    commonName,
    // A certificate needs a subject.
    organization: before.organization || (commonName === "" ? basename(name) : ""),
    hosts: context.isGiven("hosts") ? flags.hosts.map(parseHost) : before.hosts,
  };
}

/** @throws CommandFailure, TlsFileError */
function readSubject(path: string, io: ProcessIo): Subject {
  const [found] = certificatesIn(readTlsFiles({ authorities: readNamedFile(path, io) }).ca ?? "") as [X509Certificate];
  if (found.ca) throw badArguments(`${path} is a CA, and --renew would destroy its key`);
  const { hosts, addresses } = subjectAltNames(found.subjectAltName);
  const legacy = found.toLegacyObject();
  const organizations = [legacy.subject?.O ?? []].flat();
  if (organizations.length > 1 || (found.subjectAltName?.split(", ").length ?? 0) > hosts.length + addresses.length)
    throw badArguments(`${path} has names that a renewal would lose: renew it with the tool that has issued it`);
  return {
    commonName: commonNameOf(legacy) ?? "",
    organization: organizations[0] ?? "",
    hosts: [...hosts, ...addresses],
  };
}
