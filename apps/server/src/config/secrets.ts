import { hideUrlPasswords } from "@quorate/telemetry/internal";

export const hidden = "***";

/** The name of a secret as a flag, a variable or a key, with the character that separates it from its value. */
const secretName =
  /(discovery[-_](?:password|token)|AWS_SECRET_ACCESS_KEY|AWS_SESSION_TOKEN|OTLP_\w*HEADERS|(?<=\s)(?:password|token)(?=:))(?:\s*=|:(?!\d+(?:[,/]|$))| )/i;
const privateKey = /-----BEGIN [A-Z ]*PRIVATE KEY-----/;

/** Whoever knows the token of a discovery service can register as an initial member. */
export function isSecret(name: string): boolean {
  return name.endsWith("password") || name === "discovery-token";
}

/**
 * Refuses a value that includes a secret, as after a forgotten quote. Such a value would appear in the log, in errors
 * and in the member list.
 */
export function findSwallowedSecret(name: string, value: string): { kind: "invalid"; reason: string } | undefined {
  if (isSecret(name)) return undefined;
  if (privateKey.test(value)) return { kind: "invalid", reason: "it is a private key; give the path of its file" };
  const secret = secretName.exec(value)?.[1];
  return secret === undefined
    ? undefined
    : { kind: "invalid", reason: `it includes the setting ${secret}; check the quotes and the line ends before that` };
}

/** A text that could not be parsed, so that a secret in it may reach to its end. */
export function withoutSecretsInText(text: string): string {
  return withoutUserInfo(withoutNamedSecret(text)).replace(/([-_]user[= ][^:]*:).+/is, `$1${hidden}`);
}

/** A setting's invalid value, in quotes, as an error may show it. */
export function quoteInvalidValue(name: string, text: string): string {
  return JSON.stringify(withoutSecret(name, withoutSecretsInText(text)));
}

function withoutNamedSecret(text: string): string {
  const match = privateKey.exec(text) ?? secretName.exec(text);
  return match === null ? text : text.slice(0, match.index + match[0].length) + hidden;
}

/**
 * The value of a setting as logs and pages may show it. `--discovery-user` may be `user:password`,
 * and so may the beginning of any URL.
 */
export function withoutSecret(name: string, value: string): string {
  if (isSecret(name) && value !== "") return hidden;
  if (name.endsWith("-user")) return value.replace(/:.+/s, `:${hidden}`);
  // The address of a collector or a discovery service may lack a scheme.
  if (name.endsWith("-address") || name === "discovery-endpoints") return withoutUserInfo(value);
  // An access key is hidden like its secret, which may contain slashes, and so is a signed query.
  if (name === "backup-url" || name.endsWith("-s3-endpoint")) {
    return value.replace(/^(\w+:\/\/)?(?!\/).*@/s, `$1${hidden}@`).replace(/([?#]).*/s, `$1${hidden}`);
  }
  return hideUrlPasswords(value.replaceAll(/(:\/\/[^/:@,]*):[^/,]*@/g, `$1:${hidden}@`));
}

/** A command line as logs and pages may show it. A value follows its flag after `=` or as the next word. */
export function withoutSecrets(argv: readonly string[]): string[] {
  return argv.map((word, index) => {
    const [, before = ""] = /^--?([^=]+)$/.exec(argv[index - 1] ?? "") ?? [];
    const shown = withoutSecret(before, word.endsWith("=") ? word : withoutNamedSecret(word));
    const [, flag, name = "", value = ""] = /^(--?([^=]+)=)(.*)$/s.exec(shown) ?? [];
    return flag === undefined ? shown : flag + withoutSecret(name, value);
  });
}

/** A value that could not be parsed, so that it is unknown where a password in it ends. */
export function withoutUserInfo(value: string): string {
  return value.replace(/:(?!\/\/).*@/s, `:${hidden}@`);
}
