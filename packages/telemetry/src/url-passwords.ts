/** The password may have unescaped delimiters, but does not reach into the next URL or beyond a JSON string. */
const userAndPassword = /(:\/\/[^/:\s"\\,[]{0,256}):(?!\d+[/,])(?:(?!:\/\/)[^\s"\\]|\\.){0,4096}@/g;

/** Replaces the password of each URL in a text. JSON stays valid. */
export function hideUrlPasswords(text: string): string {
  return text.includes("@") ? text.replace(userAndPassword, "$1:***@") : text;
}
