const spellings = new Map<string, string>();
/** A handler may choose any names, so only this many are remembered. */
const spellingsMax = 256;

/**
 * A header's name with a capital at the start of each word, as Go's and Node's servers write it. HTTP ignores the case, but scripts
 * and small clients that look for `Content-Length:` do not.
 */
export function capitalized(name: string): string {
  let spelling = spellings.get(name);
  if (spelling === undefined) {
    spelling = name.replace(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase());
    if (spellings.size < spellingsMax) spellings.set(name, spelling);
  }
  return spelling;
}

/** Compares a header's name in any case. The lengths come first, which spares most names the conversion. */
export function isHeader(name: string, lowerCaseName: string): boolean {
  return name.length === lowerCaseName.length && name.toLowerCase() === lowerCaseName;
}
