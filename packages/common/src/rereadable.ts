import process from "node:process";

const pipesMax = 64;
/** The content of each pipe that has been read, with the least recently used one first. */
const pipes = new Map<string, Uint8Array>();

/**
 * Reads a file of credentials that will be read again, for each endpoint or connection. A pipe keeps its first content,
 * because another read would find it empty, or block the thread until it has a new writer.
 */
export function readRereadable(path: string, read?: (path: string) => Uint8Array): Uint8Array {
  const readNow = read ?? ((file: string) => process.getBuiltinModule("node:fs").readFileSync(file));
  const pipe = identifyPipe(path);
  if (pipe === undefined) return readNow(path);
  const content = pipes.get(pipe) ?? readNow(path);
  pipes.delete(pipe);
  pipes.set(pipe, content);
  const [oldest = ""] = pipes.keys();
  if (pipes.size > pipesMax) pipes.delete(oldest);
  return content;
}

function identifyPipe(path: string): string | undefined {
  try {
    const stats = process.getBuiltinModule("node:fs").statSync(path);
    return stats.isFIFO() ? `${stats.dev} ${stats.ino} ${path}` : undefined;
  } catch {
    return undefined; // The read reports the error.
  }
}
