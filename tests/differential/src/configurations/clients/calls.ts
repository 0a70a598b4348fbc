import { connect, type IncomingHttpHeaders, type OutgoingHttpHeaders } from "node:http2";
import { createInterface } from "node:readline";
import { codecOf, jsonCodecOf } from "@quorate/proto";
import { WebSocket } from "ws";
import { responseReader } from "./http1.js";
import { Inbox } from "./inbox.js";
import { dial, type Target, urlOf } from "./socket.js";

/** The service, the prefix of the message names and the HTTP path of each method. */
const methods = {
  Range: ["KV", "Range", "kv/range"],
  Put: ["KV", "Put", "kv/put"],
  DeleteRange: ["KV", "DeleteRange", "kv/deleterange"],
  Watch: ["Watch", "Watch", "watch"],
  LeaseGrant: ["Lease", "LeaseGrant", "lease/grant"],
  LeaseKeepAlive: ["Lease", "LeaseKeepAlive", "lease/keepalive"],
  Alarm: ["Maintenance", "Alarm", "maintenance/alarm"],
  Authenticate: ["Auth", "Authenticate", "auth/authenticate"],
  AuthEnable: ["Auth", "AuthEnable", "auth/enable"],
  AuthDisable: ["Auth", "AuthDisable", "auth/disable"],
  UserAdd: ["Auth", "AuthUserAdd", "auth/user/add"],
  UserGet: ["Auth", "AuthUserGet", "auth/user/get"],
  UserGrantRole: ["Auth", "AuthUserGrantRole", "auth/user/grant"],
  RoleAdd: ["Auth", "AuthRoleAdd", "auth/role/add"],
  RoleGrantPermission: ["Auth", "AuthRoleGrantPermission", "auth/role/grant"],
} as const;
export type Method = keyof typeof methods;

export const createWatch = (value: object) => ({ requestUnion: { kind: "createRequest", value } });
export const cancelWatch = (value: object) => ({ requestUnion: { kind: "cancelRequest", value } });

export const protocols = ["grpc", "http1", "http2", "websocket"] as const;
export type Protocol = (typeof protocols)[number];

/** A call on a connection of its own. Responses arrive as JSON in every protocol. */
export type Call = Readonly<{ inbox: Inbox; send(request: object): void; halfClose(): void; close(): void }>;

type Opener = (target: Target, method: Method, token: string | undefined) => Call;

const typeOf = (method: Method, suffix: "Request" | "Response"): string =>
  `etcdserverpb.${methods[method][1]}${suffix}`;
const pathOf = (method: Method): string => `/v3/${methods[method][2]}`;
const encode = (method: Method, request: object): Uint8Array => codecOf(typeOf(method, "Request")).encode(request);
const toJson = (type: string, bytes: Uint8Array): string =>
  jsonCodecOf(type).format(codecOf(type).decode(bytes) as object);
const jsonOf = (method: Method, request: object): string => toJson(typeOf(method, "Request"), encode(method, request));

/** The largest message fits, so it takes no round trips. */
const windowBytes = 2 ** 24;

function openStream(target: Target, headers: OutgoingHttpHeaders) {
  const inbox = new Inbox();
  const socket = dial(target, "h2");
  const session = connect(urlOf(target), {
    createConnection: () => socket,
    settings: { initialWindowSize: windowBytes },
  });
  session.on("error", () => {}).on("connect", () => session.destroyed || session.setLocalWindowSize(windowBytes));
  const stream = session.request({ ":method": "POST", ...headers }).on("error", () => {});
  const received: IncomingHttpHeaders = {};
  for (const event of ["response", "trailers"]) stream.on(event, (fields) => Object.assign(received, fields));
  const ended = (): void => {
    const { ":status": status, "grpc-status": code, "grpc-message": message = "" } = received;
    if (code !== undefined) inbox.end(`gRPC ${code} ${decodeURIComponent(String(message))}`.trim());
    else inbox.end(status === undefined || stream.rstCode ? "closed" : `HTTP ${status}`);
  };
  // The reader of the body gets the end first.
  for (const event of ["end", "close"]) stream.on(event, () => setImmediate(ended));
  return { stream, inbox, halfClose: () => void stream.end(), close: () => session.destroy() };
}

const grpc: Opener = (target, method, token) => {
  const path = `/etcdserverpb.${methods[method][0]}/${method}`;
  const { stream, ...call } = openStream(target, {
    ":path": path,
    "content-type": "application/grpc",
    te: "trailers",
    token,
  });
  let input = Buffer.alloc(0);
  stream.on("data", (data: Buffer) => {
    input = Buffer.concat([input, data]);
    while (input.length >= 5 && input.length >= 5 + input.readUInt32BE(1)) {
      const end = 5 + input.readUInt32BE(1);
      call.inbox.push(toJson(typeOf(method, "Response"), input.subarray(5, end)));
      input = input.subarray(end);
    }
  });
  const send = (request: object): void => {
    const message = Buffer.concat([Buffer.alloc(5), encode(method, request)]);
    message.writeUInt32BE(message.length - 5, 1);
    stream.write(message);
  };
  return { ...call, send };
};

const http2: Opener = (target, method, authorization) => {
  const { stream, ...call } = openStream(target, { ":path": pathOf(method), accept: "*/*", authorization });
  createInterface({ input: stream })
    .on("line", (line) => call.inbox.push(line))
    .on("error", () => {});
  return { ...call, send: (request) => void stream.write(jsonOf(method, request)) };
};

/** Takes one request, because etcd does not respond over HTTP/1.1 before the body has ended. */
const http1: Opener = (target, method, token) => {
  const socket = dial(target, "http/1.1");
  const authorization = token === undefined ? "" : `Authorization: ${token}\r\n`;
  socket.write(`POST ${pathOf(method)} HTTP/1.1\r\nHost: localhost\r\nAccept: */*\r\n${authorization}`);
  const send = (request: object): void => {
    const body = jsonOf(method, request);
    socket.write(`Content-Length: ${body.length}\r\n\r\n${body}`);
  };
  return { inbox: responseReader(socket)(), send, halfClose: () => {}, close: () => void socket.destroy() };
};

const websocket: Opener = (target, method, token) => {
  const inbox = new Inbox();
  const socket = new WebSocket(urlOf(target) + pathOf(method), token === undefined ? [] : ["Bearer", token], {
    createConnection: () => dial(target, "http/1.1"),
  });
  socket.on("error", () => {});
  socket.on("unexpected-response", (_, { statusCode }) => inbox.end(`HTTP ${statusCode}`));
  socket.on("message", (data) => inbox.push(String(data)));
  socket.on("close", (code) => inbox.end(code === 1006 ? "closed" : "close frame"));
  const opened = new Promise((resolve) => socket.once("open", resolve));
  const send = (request: object): void => void opened.then(() => socket.send(jsonOf(method, request)));
  return { inbox, send, halfClose: () => {}, close: () => socket.terminate() };
};

export const openers: Readonly<Record<Protocol, Opener>> = { grpc, http1, http2, websocket };
