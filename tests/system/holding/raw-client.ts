// gRPC in plain frames. A real client is too slow to take all that a member has, and reads what it is sent.
import { connect, type Socket } from "node:net";
import { connect as connectTls, createSecureContext } from "node:tls";

const [data, headers, reset, settings, ping, windowUpdate] = [0, 1, 3, 4, 6, 8];
const [endOrAck, endHeaders] = [1, 4];
const secureContext = createSecureContext();

function frame(type: number, flags: number, id: number, content = ""): Buffer {
  const bytes = Buffer.from("\0".repeat(9) + content, "latin1");
  bytes.writeUInt32BE((content.length << 8) | type);
  bytes[4] = flags;
  bytes.writeUInt32BE(id, 5);
  return bytes;
}

/** A protobuf field of less than 128 bytes, with one character for each byte. */
export const field = (number: number, content: string): string =>
  String.fromCharCode((number << 3) | 2, content.length) + content;

export class RawClient {
  /** Calls that have got a response or have been refused. */
  responses = 0;
  refusals = 0;
  ended = 0;
  readonly socket: Socket;
  #id = -1;
  #rest = Buffer.alloc(0);
  #pongs = 0;
  #changed = (): void => {};
  readonly #answered = new Set<number>();

  /** @param options `reads: false` leaves the windows of its streams closed. */
  constructor(port: number, { isTls = false, reads = true } = {}) {
    const address = { port, host: "127.0.0.1" };
    this.socket = isTls
      ? connectTls({ ...address, secureContext, rejectUnauthorized: false, ALPNProtocols: ["h2"] })
      : connect(address);
    this.socket.setNoDelay();
    this.socket.on("error", () => {}).on("close", () => this.#changed());
    this.socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    this.#write(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    this.#write(frame(settings, 0, 0, `\0\x04${reads ? "\x70" : "\0"}\0\0\0`));
    this.#write(frame(windowUpdate, 0, 0, "\x70\0\0\0"));
  }

  open(path: string): this {
    this.#id += 2;
    const head = `\x83\x86\x04${String.fromCharCode(path.length)}${path}\x01\x01a\x0f\x10\x10application/grpc`;
    this.#write(frame(headers, endHeaders, this.#id, head));
    return this;
  }

  /** Sends a message on the stream that was opened last. */
  send(message: string, { isLast = false } = {}): this {
    this.#write(
      frame(data, isLast ? endOrAck : 0, this.#id, `\0\0\0\0${String.fromCharCode(message.length)}${message}`),
    );
    return this;
  }

  call(path: string, message: string): this {
    return this.open(path).send(message, { isLast: true });
  }

  /** Waits until the member has read all that was sent. */
  async sync(): Promise<void> {
    const before = this.#pongs;
    this.#write(frame(ping, 0, 0, "\0".repeat(8)));
    await this.until(() => this.#pongs > before);
  }

  /** Also returns when the connection has closed. */
  async until(isDone: () => boolean): Promise<void> {
    while (!isDone() && !this.socket.destroyed) {
      await new Promise<void>((resolve) => {
        this.#changed = resolve;
      });
    }
  }

  #write(bytes: Buffer): void {
    this.socket.cork();
    this.socket.write(bytes);
    process.nextTick(() => this.socket.uncork());
  }

  #receive(chunk: Buffer): void {
    let rest = Buffer.concat([this.#rest, chunk]);
    for (
      ;
      rest.length >= 9 && rest.length >= 9 + rest.readUIntBE(0, 3);
      rest = rest.subarray(9 + rest.readUIntBE(0, 3))
    ) {
      const [type, isEnd, id] = [rest[3], (rest.readUInt8(4) & endOrAck) !== 0, rest.readUInt32BE(5)];
      if (type === settings && !isEnd) this.#write(frame(settings, endOrAck, 0));
      if (type === ping && isEnd) this.#pongs++;
      if (type === data) {
        if (!this.#answered.has(id)) this.responses++;
        this.#answered.add(id);
        if (rest.subarray(9, 9 + rest.readUIntBE(0, 3)).includes("too many watchers")) this.refusals++;
      }
      if (type === reset || (type === headers && isEnd)) {
        this.ended++;
        if (!this.#answered.delete(id)) this.refusals++;
      }
    }
    this.#rest = rest;
    this.#changed();
  }
}
