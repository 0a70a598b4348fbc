import type { Socket } from "node:net";
import { Inbox } from "./inbox.js";
import { dial, type Target } from "./socket.js";

const types = { headers: 1, settings: 4, ping: 6, goaway: 7 };
const flags = { none: 0, ack: 1, endHeaders: 4 };
const headerBytes = 9;
const maxStreamsSetting = 3;

/** An HTTP/2 connection that reports PING and GOAWAY frames, which libraries handle by themselves. */
export class FrameClient {
  readonly inbox = new Inbox();
  readonly socket: Socket;
  streamsMax: number | undefined;
  /** Otherwise the server's pings are reported. */
  answersPings = true;

  constructor(target: Target) {
    this.socket = dial(target, "h2");
    this.socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    this.#send(types.settings, flags.none);
    let input = Buffer.alloc(0);
    this.socket.on("close", () => this.inbox.end("closed"));
    this.socket.on("data", (data: Buffer) => {
      input = Buffer.concat([input, data]);
      while (input.length >= headerBytes && input.length >= headerBytes + input.readUIntBE(0, 3)) {
        const end = headerBytes + input.readUIntBE(0, 3);
        this.#receive(input.readUInt8(3), input.readUInt8(4) === flags.ack, input.subarray(headerBytes, end));
        input = input.subarray(end);
      }
    });
  }

  ping(): Promise<string> {
    this.#send(types.ping, flags.none, Buffer.alloc(8));
    return this.inbox.next();
  }

  /** Opens a watch stream on which nothing is ever sent. */
  openStream(): void {
    const fields = {
      ":method": "POST",
      ":scheme": "https",
      ":path": "/etcdserverpb.Watch/Watch",
      ":authority": "localhost",
      "content-type": "application/grpc",
    };
    const literal = (text: string): string => String.fromCharCode(text.length) + text;
    const block = Object.entries(fields).map(([name, value]) => `\0${literal(name)}${literal(value)}`);
    this.#send(types.headers, flags.endHeaders, Buffer.from(block.join("")), 1);
  }

  #receive(type: number, isAck: boolean, payload: Buffer): void {
    if (type === types.goaway) this.inbox.push(`GOAWAY ${payload.readUInt32BE(4)} ${payload.subarray(8)}`.trim());
    else if (type === types.ping) {
      if (isAck || !this.answersPings) this.inbox.push(isAck ? "ack" : "PING");
      else this.#send(types.ping, flags.ack, payload);
    } else if (type === types.settings && !isAck) {
      for (let at = 0; at < payload.length; at += 6) {
        if (payload.readUInt16BE(at) === maxStreamsSetting) this.streamsMax = payload.readUInt32BE(at + 2);
      }
      this.#send(types.settings, flags.ack);
    }
  }

  #send(type: number, flag: number, payload: Buffer = Buffer.alloc(0), stream = 0): void {
    const header = Buffer.of(0, 0, 0, type, flag, 0, 0, 0, stream);
    header.writeUIntBE(payload.length, 0, 3);
    this.socket.write(Buffer.concat([header, payload]));
  }
}
