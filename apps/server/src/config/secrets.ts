import { hideUrlPasswords } from "@quorate/telemetry/internal";

const hidden = "***";

/**
 * The value of a setting as logs and pages may show it. `--discovery-user` may be `user:password`,
 * and so may the beginning of any URL.
 */
export function withoutSecret(name: string, value: string): string {
  if (name.endsWith("password") && value !== "") return hidden;
  if (name.endsWith("-user")) return value.replace(/:.+/s, `:${hidden}`);
  // A collector's address may lack a scheme.
  if (name.endsWith("-address")) return withoutUserInfo(value);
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
    const shown = withoutSecret(before, word);
    const [, flag, name = "", value = ""] = /^(--?([^=]+)=)(.*)$/s.exec(shown) ?? [];
    return flag === undefined ? shown : flag + withoutSecret(name, value);
  });
}

/** A value that could not be parsed, so that it is unknown where a password in it ends. */
export function withoutUserInfo(value: string): string {
  return value.replace(/:(?!\/\/).*@/s, `:${hidden}@`);
}
