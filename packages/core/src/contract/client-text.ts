const programCharactersMax = 100;

/** Builds the label that names the sender of a write: the client's address and the name of its program. */
export function encodeClientLabel(address: string, program: string): string {
  return `${address}\n${program.slice(0, programCharactersMax)}`;
}
