import { isUtf8 } from "node:buffer";
import { encodingOf } from "@quorate/common/internal";
import { BadLine } from "./dump-format.js";

/**
 * Yields the lines of a text as editors save it: in UTF-8 or UTF-16, and with any kind of line ending.
 * @throws BadLine in place of a line that cannot be decoded, or that has more than `bytesMax` bytes.
 */
export function* savedLines(chunks: Iterable<Uint8Array>, bytesMax: number): Generator<string, void> {
  // Lines are split before they are decoded, so that an invalid byte is reported for its own line.
  let rest = "";
  let endsWithReturn = false;
  for (const chunk of asUtf8(chunks)) {
    const bytes = chunk.toString("latin1", endsWithReturn && chunk[0] === 0x0a ? 1 : 0);
    endsWithReturn = chunk.at(-1) === 0x0d;
    const lines = bytes.split(/\r\n?|\n/);
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    for (const line of lines) yield decoded(line);
    if (rest.length > bytesMax) throw new BadLine(`it has more than ${bytesMax} bytes; see --max-request-bytes`);
  }
  // DOS programs end a file with this character.
  if (rest !== "\x1a") yield decoded(rest);
}

/** Each file that was joined into the input may have brought a byte order mark. */
function decoded(line: string): string {
  if (!/[\x80-\xff]/.test(line)) return line;
  const bytes = Buffer.from(line, "latin1");
  if (!isUtf8(bytes)) throw new BadLine("it is not valid Unicode; save the file as UTF-8");
  return bytes.toString().replace(/^\ufeff+/, "");
}

function* asUtf8(chunks: Iterable<Uint8Array>): Generator<Buffer, void> {
  let encoding: string | undefined;
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  const transcoded = (chunk?: Uint8Array): Buffer => {
    try {
      return Buffer.from(decoder?.decode(chunk, { stream: chunk !== undefined }) ?? "");
    } catch {
      throw new BadLine(`it or a line soon after it is not valid ${encoding?.toUpperCase()}`);
    }
  };
  for (const chunk of chunks) {
    encoding ??= encodingOf(chunk);
    if (encoding !== "utf-8") decoder ??= new TextDecoder(encoding, { fatal: true });
    yield decoder === undefined ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length) : transcoded(chunk);
  }
  yield transcoded();
}
