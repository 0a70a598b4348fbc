/** A setting that is lost by accident is an error. One that is overridden, or that is unknown, is a warning. */
export type Findings = Readonly<{ errors: string[]; warnings: string[] }>;

/** Returns a function that gives the number of the line at a position of the text. */
export function lineNumbers(text: string): (position: number) => number {
  const starts = [...text.matchAll(/\r\n?|\n/g)].map(({ index, 0: end }) => index + end.length);
  return (position) => starts.findLastIndex((start) => start <= position) + 2;
}
