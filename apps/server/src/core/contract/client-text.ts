const programCharactersMax = 100;

/** Identifies a client in the API layer, by its address and the name of its program. */
export function encodeClientLabel(address: string, program: string): string {
  return `${address}\n${program.slice(0, programCharactersMax)}`;
}
