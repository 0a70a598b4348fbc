// The bundler set-up of the server, the command lines and the single executable.
import { type InputOptions, type OutputChunk, type OutputOptions, rolldown } from "rolldown";
import { loadWhenUsed } from "./load-when-used.ts";
import { typescriptMaps } from "./typescript-maps.ts";

/**
 * Bundles for Node, as CommonJS. As ES modules the same files take a thread 30 ms more, and each
 * import of one of Node's modules loads whatever that could export.
 * @param output with `dir` the files are also written there, with their source maps.
 */
export async function bundle(input: InputOptions, output: OutputOptions = {}): Promise<OutputChunk[]> {
  const plugins = [input.plugins, output.sourcemap === true && typescriptMaps];
  const build = await rolldown({ platform: "node", ...input, plugins });
  try {
    const options: OutputOptions = { format: "cjs", comments: false, ...output };
    const result = await (output.dir === undefined ? build.generate(options) : build.write(options));
    return result.output.filter((file) => file.type === "chunk");
  } finally {
    await build.close();
  }
}

/**
 * The text of a bundled file as it is shipped. Lines keep their numbers.
 * @param isRare selects the required modules that are loaded at their first use.
 */
export function finalText(code: string, isRare: (module: string) => boolean = () => false): string {
  // V8 keeps a text with one letter beyond Latin-1 in twice the memory. Without comments such
  // letters stand only where an escape means the same.
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return loadWhenUsed(code, isRare).replaceAll(/[^\0-\x7f]/g, escaped);
}
