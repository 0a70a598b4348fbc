import type { MemberFiles } from "@quorate/datadir";

/** The contents of a file or a claim, without the characters that make a table hard to read. */
export const brief = (text: string | undefined): string =>
  text === undefined
    ? "none"
    : text.replaceAll(/["\n]/g, "").replaceAll(/([0-9a-f]{12})[0-9a-f]{20}/g, "$1") || "empty";

/** State files in memory. `changes` lists what was asked of them, in order. */
export function recordedFiles(
  database: string,
  initial: Readonly<Record<string, string | undefined>>,
): Readonly<{ files: MemberFiles; changes: string[] }> {
  const contents = new Map(Object.entries(initial));
  const changes: string[] = [];
  const change = (how: string) => (file: string, text: string | undefined) => {
    contents.set(file, text);
    changes.push(`${how} ${file}=${brief(text)}`);
    return Promise.resolve();
  };
  const files = {
    places: { database },
    has: (file: string) => contents.get(file) !== undefined,
    read: (file: string) => contents.get(file),
    ensure: change("ensure"),
    write: change("write"),
    writeNow: change("writeNow"),
  };
  return { files: files as unknown as MemberFiles, changes };
}
