const programCharactersMax = 100;

/** A client, as a front knows it: its address and the name of its program. */
export function clientText(address: string, program: string): string {
  return `${address}\n${program.slice(0, programCharactersMax)}`;
}
