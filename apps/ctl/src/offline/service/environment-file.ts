// `--environment-file`: takes a command's defaults from the file with which systemd starts the member.
import { parseEnvironmentFile, variableOf } from "@quorate/deployment";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { badArguments } from "../../commands/message-forms.js";
import { systemErrorText } from "../../connection/tls-settings.js";

const settingNames = [
  ...["name", "data-dir", "wal-dir", "join", "config-file", "key-file"],
  ...["initial-advertise-peer-urls", "initial-cluster", "initial-cluster-token", "initial-cluster-state"],
  ...["peer-cert-file", "peer-key-file", "peer-client-cert-file", "peer-client-key-file", "peer-trusted-ca-file"],
  ...["backup-url", "backup-key-file", "backup-s3-endpoint", "backup-s3-region", "backup-s3-addressing"],
] as const;

/** The settings that the files give a member. An empty variable counts as unset, as it does for the member. */
export type ServiceSettings = Readonly<Partial<Record<(typeof settingNames)[number], string>>>;

/** The variables that decide how an S3 server is reached. */
const storeVariable = /^(AWS_\w+|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY|(https?|no)_proxy)$/;

/**
 * Reads the files, of which later ones override earlier ones. The variables of the object store go into this process's
 * environment, where the AWS SDK reads them.
 * @throws CommandFailure if `quorate validate` would find a lost setting.
 */
export function readServiceSettings(
  paths: readonly string[],
  context: Pick<CommandContext<FlagTable>, "io" | "warn">,
): ServiceSettings {
  if (paths.length === 0) throw badArguments("--environment-file needs a file name");
  const variables = new Map<string, string>();
  for (const path of paths) {
    let bytes: Uint8Array;
    try {
      bytes = context.io.readFile(path);
    } catch (error) {
      throw badArguments(`--environment-file: open ${path}: ${systemErrorText(error)}`);
    }
    const { assignments, errors, warnings } = parseEnvironmentFile(bytes, { names: settingNames });
    if (errors.length > 0) throw badArguments(`${path}: ${errors.join("; ")}`);
    for (const warning of warnings) context.warn(`Warning: ${path}: ${warning}`);
    for (const { name, value } of assignments) variables.set(name, value);
  }
  if (variables.get("ETCD_CONFIG_FILE"))
    throw badArguments("ETCD_CONFIG_FILE makes the member ignore the other variables: pass its settings as flags");
  // The shell's credentials must neither be mixed with the file's nor take precedence over them.
  if (variables.get("AWS_ACCESS_KEY_ID")) {
    for (const name of ["AWS_SESSION_TOKEN", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"]) delete process.env[name];
  }
  for (const [name, value] of variables) if (storeVariable.test(name)) process.env[name] = value;
  return Object.fromEntries(settingNames.map((name) => [name, variables.get(variableOf(name)) || undefined]));
}

/** Returns a context in which `defaults` stand in for the flags that were not given. */
export function withDefaults<F extends FlagTable>(
  context: CommandContext<F>,
  defaults: { readonly [Name in keyof F]?: string | undefined },
  args = context.args,
): CommandContext<F> {
  const used = Object.entries(defaults).filter(([name, value]) => value !== undefined && !context.isGiven(name));
  return {
    args,
    flags: { ...context.flags, ...Object.fromEntries(used) },
    isGiven: (flag) => context.isGiven(flag) || used.some(([name]) => name === flag),
    argsBeforeDash: context.argsBeforeDash,
    globals: context.globals,
    io: context.io,
    timeoutMs: context.timeoutMs,
    connect: () => context.connect(),
    connectTo: (changes) => context.connectTo(changes),
    print: (forms) => context.print(forms),
    printText: (write) => context.printText(write),
    warn: (line) => context.warn(line),
  };
}
