// A member process with an audit log, and a client that sends any request over any protocol.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { codecOf, jsonCodecOf, type MethodDescriptor, services } from "@quorate/proto";
import { MemberProcess, until } from "@quorate/tests-harness";
import { onTestFinished } from "vitest";

export const protocols = ["grpc", "json", "websocket"] as const;
export type Protocol = (typeof protocols)[number];
export type ShownRange = Partial<Record<"key_base64" | "range_end" | "range_end_base64", string>> & { key: string };
export type Line = Readonly<{
  event?: string;
  lines?: number;
  address?: string;
  user?: string;
  method?: string;
  read?: ShownRange[];
  write?: ShownRange[];
  revision?: number;
  outcome?: string;
}>;
/** `body` is the first response as JSON text, or empty. Each request has a connection, and so an address, of its own. */
type Answer = Readonly<{ address: string; body: string }>;
type Sent = Readonly<{ socket: Socket; method: MethodDescriptor; json: string; token: string | undefined }>;

export const base64 = (bytes: string | Uint8Array): string => Buffer.from(bytes).toString("base64");

export const methods: ReadonlyMap<string, MethodDescriptor> = new Map(
  [...services].flatMap(([name, service]) =>
    service.methods.map((method) => [`${name.split(".").at(-1)}/${method.name}`, method] as const),
  ),
);

export function readLines(path: string): Line[] {
  return readFileSync(path, "utf8")
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Line);
}

/** Its audit log is `audit.log` in its directory, unless the flags name another. */
export async function auditedMember(flags: readonly string[] = []) {
  const member = await MemberProcess.launch({ flags: ["--audit-log=audit.log", "--bcrypt-cost=4", ...flags] });
  const sockets: Socket[] = [];
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    await member.dispose();
  });
  await member.waitForLog("ready to serve client requests");
  const path = join(member.directory, "audit.log");
  const send = async (
    name: string,
    request: object | string,
    { protocol = "grpc", token }: { protocol?: Protocol; token?: string | undefined } = {},
  ): Promise<Answer> => {
    // It stays open, so that no later request gets its port.
    const socket = connect(member.clientPort, "127.0.0.1").on("error", () => {});
    sockets.push(socket);
    await once(socket, "connect");
    const address = `127.0.0.1:${socket.localPort}`;
    const method = methods.get(name) as MethodDescriptor;
    const json = typeof request === "string" ? request : JSON.stringify(request);
    // The body of a WebSocket never ends, so it can carry only a stream of requests.
    const overHttp = protocol === "websocket" && method.clientStreaming ? overWebSocket : overJson;
    const sender = protocol === "grpc" || method.http.length === 0 ? overGrpc : overHttp;
    return { address, body: await sender({ socket, method, json, token }) };
  };
  return {
    member,
    path,
    send,
    lineOf: ({ address }: Answer) =>
      until(`the line of ${address}`, () => readLines(path).find((line) => line.address === address), {
        everyMs: 10,
        withinMs: 20_000,
      }),
    /** Adds `root`, and `app` with the keys under `/app/`. @returns their tokens. */
    async enableAuth(password: string): Promise<Record<"root" | "app", string>> {
      for (const name of ["root", "app"]) {
        await send("Auth/UserAdd", { name, password });
        await send("Auth/RoleAdd", { name });
        await send("Auth/UserGrantRole", { user: name, role: name });
      }
      const perm = { permType: "READWRITE", key: base64("/app/"), range_end: base64("/app0") };
      await send("Auth/RoleGrantPermission", { name: "app", perm });
      await send("Auth/AuthEnable", {});
      const login = async (name: string): Promise<string> =>
        JSON.parse((await send("Auth/Authenticate", { name, password })).body).token;
      return { root: await login("root"), app: await login("app") };
    },
  };
}

function overGrpc({ socket, method, json, token }: Sent): Promise<string> {
  const session = connectHttp2("http://127.0.0.1", { createConnection: () => socket }).on("error", () => {});
  const headers = { ":method": "POST", ":path": method.path, "content-type": "application/grpc" };
  const stream = session.request({ ...headers, ...(token && { token }) });
  const message = codecOf(method.request).encode(jsonCodecOf(method.request).parse(json) as object);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  stream.end(Buffer.concat([prefix, message]));
  return new Promise((resolve) => {
    let received = Buffer.alloc(0);
    stream.on("error", () => {}).on("close", () => resolve(""));
    stream.on("data", (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      if (received.length < 5 || received.length < 5 + received.readUInt32BE(1)) return;
      const response = codecOf(method.response).decode(received, 5, 5 + received.readUInt32BE(1));
      resolve(jsonCodecOf(method.response).format(response as object));
      stream.removeAllListeners("data").resume();
    });
  });
}

async function overJson({ socket, method, json, token }: Sent): Promise<string> {
  const headers = { connection: "keep-alive", ...(token && { authorization: token }) };
  const options = { createConnection: () => socket, method: "POST", path: method.http[0]?.path, headers };
  const request = httpRequest(options).on("error", () => {});
  const [response] = (await once(request.end(json), "response")) as [IncomingMessage];
  return new Promise((resolve) => {
    const lines = createInterface(response.on("error", () => {})).on("error", () => {});
    lines.once("line", resolve).once("close", () => resolve(""));
  });
}

/** Node's `WebSocket` does not tell its local port. */
async function overWebSocket({ socket, method, json, token }: Sent): Promise<string> {
  const headers = {
    ...{ connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": "13" },
    ...{ "sec-websocket-key": base64("sixteen letters."), ...(token && { cookie: `token=${token}` }) },
  };
  await once(httpRequest({ createConnection: () => socket, path: method.http[0]?.path, headers }).end(), "upgrade");
  const payload = Buffer.from(json);
  // A masked text frame, whose mask is zero.
  const head = payload.length < 126 ? [0x80 | payload.length] : [0x80 | 126, payload.length >> 8, payload.length & 255];
  socket.write(Buffer.concat([Buffer.from([0x81, ...head, 0, 0, 0, 0]), payload]));
  return new Promise((resolve) => {
    let received = Buffer.alloc(0);
    socket.on("close", () => resolve(""));
    socket.on("data", (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      const short = received[1] ?? 127;
      const start = short === 127 ? 10 : short === 126 ? 4 : 2;
      if (received.length < start) return;
      const end = start + (short < 126 ? short : received.readUIntBE(short === 126 ? 2 : 6, short === 126 ? 2 : 4));
      if (received.length >= end) resolve(received[0] === 0x88 ? "" : received.toString("utf8", start, end));
    });
  });
}
