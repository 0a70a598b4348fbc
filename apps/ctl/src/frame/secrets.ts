/** In the place of what must not be read by those who see the output, or a log of it. */
const masked = "***";
const secretNames = /PASS|TOKEN|SECRET|USER/;

/** A value for people to see: passwords and tokens are left out, the name in front of a password is not. */
export function withoutSecret(variable: string, value: string): string {
  if (!secretNames.test(variable) || value === "") return value;
  if (!variable.endsWith("USER")) return masked;
  const colon = value.indexOf(":");
  return colon < 0 ? value : `${value.slice(0, colon)}:${masked}`;
}

/** The same for a word of the form NAME=VALUE. */
export function withoutSecretValue(word: string): string {
  return word.replace(
    /^([^=]*)=(.*)$/s,
    (_, name: string, value: string) => `${name}=${withoutSecret(name.toUpperCase(), value)}`,
  );
}
