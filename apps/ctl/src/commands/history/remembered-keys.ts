import type { KeyState } from "./key-history.js";

const pageCharacters = 256 * 1024;

/** Tells whether a key was in a state. The keys must be asked for in ascending order. */
export type KeyTest = (key: Uint8Array) => boolean;

/** Copies the names of a state's keys, so that they outlast a compaction. They are compressed, as there may be millions. */
export async function rememberKeys(state: KeyState): Promise<KeyTest> {
  // Loaded here, so that other commands start without it.
  const { deflateRawSync, inflateRawSync } = process.getBuiltinModule("node:zlib");
  const pages: Buffer[] = [];
  let page: string[] = [];
  let characters = 0;
  const endPage = (): void => {
    // The copy has the exact size, while zlib's result is a view of a larger buffer.
    pages.push(Buffer.from(deflateRawSync(JSON.stringify(page))));
    [page, characters] = [[], 0];
  };
  for await (const { key } of state.keys()) {
    page.push(latin1(key));
    characters += key.length;
    if (characters >= pageCharacters) endPage();
  }
  endPage();
  const names = pages.values().flatMap((one) => JSON.parse(inflateRawSync(one).toString()) as string[]);
  let next = names.next().value;
  return (key) => {
    const name = latin1(key);
    while (next !== undefined && next < name) next = names.next().value;
    return next === name;
  };
}

/** Such strings sort as the keys do. */
export function latin1(key: Uint8Array): string {
  return Buffer.from(key).toString("latin1");
}
