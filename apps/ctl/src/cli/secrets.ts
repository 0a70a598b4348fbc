/** Replaces a secret in output that may be shown or logged. */
const masked = "***";
const secretNames = /PASS|TOKEN|SECRET|USER/;

/** Masks the value of a variable that holds a password or a token. Of "user:password", the user stays visible. */
export function withoutSecret(variable: string, value: string): string {
  if (!secretNames.test(variable) || value === "") return value;
  if (!variable.endsWith("USER")) return masked;
  const colon = value.indexOf(":");
  return colon < 0 ? value : `${value.slice(0, colon)}:${masked}`;
}

/** Like `withoutSecret`, for an argument of the form NAME=VALUE. */
export function withoutSecretValue(word: string): string {
  return word.replace(
    /^([^=]*)=(.*)$/s,
    (_, name: string, value: string) => `${name}=${withoutSecret(name.toUpperCase(), value)}`,
  );
}
