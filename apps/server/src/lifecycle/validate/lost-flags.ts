import { acceptedNames } from "../../config/former-settings.js";
import type { WrittenFlag } from "../../config/parse-flags.js";
import { ignoredFlags } from "../../config/settings.js";
import type { Findings } from "@quorate/deployment";

const flagInValue = new RegExp(`(?<=^-|[\\s"']-|--)(${acceptedNames.join("|")})(?=[=\\s"']|$)`, "g");
/** A path may end in two dashes and a word, so there only a flag with a value counts. */
const isFlag = (text: string, index: number, name: string): boolean =>
  /(^|[\s"'])--?$/.test(text.slice(0, index)) || text[index + name.length] === "=";

/** Finds the flags that a start accepts silently, but that set nothing. Messages never quote a value. */
export function findLostFlags(flags: readonly WrittenFlag[]): Findings {
  const findings: Findings = { errors: [], warnings: [] };
  for (const [at, { name, text }] of flags.entries()) {
    if (ignoredFlags.includes(name)) findings.warnings.push(`--${name} is a flag of etcd 2, and has no effect`);
    else if (flags.slice(at + 1).some((later) => later.name === name && later.text !== text))
      findings.warnings.push(`--${name} is given again, and only its last value counts`);
    for (const { 0: lost, index } of text.matchAll(flagInValue))
      if (isFlag(text, index, lost)) findings.errors.push(`--${lost} is a part of the value of --${name}`);
  }
  return findings;
}
