import { Code, type Status } from "../grpc/status.js";

/**
 * A frame on a reverse stream, which a member opens to a peer so that the peer can make calls back over it (see
 * `ReverseChannel`). `call` is an ID that the caller assigns. Only the serving side sends `status`.
 */
export type ReverseFrame = Readonly<
  { call: number } & (
    | { kind: "open"; path: string; metadata: readonly (readonly [string, string])[] }
    | { kind: "message"; bytes: Uint8Array }
    | { kind: "half-close" }
    | { kind: "cancel" }
    | { kind: "status"; status: Status }
  )
>;

const Tag = { open: 1, message: 2, "half-close": 3, cancel: 4, status: 5 } as const;
/** A one-byte tag and the 32-bit call ID. */
const headerBytes = 5;

export function encodeReverseFrame(frame: ReverseFrame): Buffer {
  const header = Buffer.allocUnsafe(headerBytes);
  header[0] = Tag[frame.kind];
  header.writeUInt32BE(frame.call, 1);
  switch (frame.kind) {
    case "open":
      // A line break can separate the fields, because no header contains one.
      return Buffer.concat([header, Buffer.from([frame.path, ...frame.metadata.flat()].join("\n"))]);
    case "message":
      return Buffer.concat([header, frame.bytes]);
    case "status":
      return Buffer.concat([header, Buffer.of(frame.status.code), Buffer.from(frame.status.message)]);
    default:
      return header;
  }
}

/** The bytes of a message are a view. Undefined when the frame cannot be read. */
export function decodeReverseFrame(bytes: Uint8Array): ReverseFrame | undefined {
  if (bytes.length < headerBytes) return undefined;
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const call = view.readUInt32BE(1);
  const rest = view.subarray(headerBytes);
  switch (view[0]) {
    case Tag.open: {
      const [path = "", ...lines] = rest.toString().split("\n");
      const metadata = lines.flatMap((name, at) => (at % 2 === 0 ? [[name, lines[at + 1] ?? ""] as const] : []));
      return { kind: "open", call, path, metadata };
    }
    case Tag.message:
      return { kind: "message", call, bytes: rest };
    case Tag["half-close"]:
      return { kind: "half-close", call };
    case Tag.cancel:
      return { kind: "cancel", call };
    case Tag.status:
      return { kind: "status", call, status: { code: rest[0] ?? Code.Unknown, message: rest.toString("utf8", 1) } };
    default:
      return undefined;
  }
}
