import type { X509Certificate } from "node:crypto";
import type { Clock } from "@quorate/client";
import type {
  CallFailure,
  CallSettings,
  Endpoint,
  StreamHandlers,
  Transport,
  UnaryOutcome,
} from "@quorate/client/internal";
import type { TransportOptions } from "../src/connection/transport-options.js";
import { rootCommand } from "../src/commands.js";
import { runCommandLine } from "../src/cli/run.js";
import type { ChildEnd, OutputFile, ProcessIo } from "../src/process-io.js";

/** What a member answers: a message, or how the call fails. */
export type FakeResponse = Uint8Array | CallFailure | "silent";

/** A stream as the scripted member sees it. */
export type FakeStream = {
  readonly path: string;
  /** Messages that were sent so far. */
  readonly sent: readonly Uint8Array[];
  respond(message: Uint8Array): void;
  end(failure?: CallFailure): void;
};

export type FakeSettings = {
  readonly programName?: string;
  readonly env?: Record<string, string>;
  readonly stdin?: string | Uint8Array | AsyncIterable<string>;
  /** Whether somebody sees the output as it comes. */
  readonly isShown?: boolean;
  /** Whether somebody types the input. */
  readonly isTerminal?: boolean;
  readonly files?: Record<string, Uint8Array>;
  /** Reads files in the place of `files`. */
  readonly readFile?: (path: string) => Uint8Array;
  /** By path: "/etcdserverpb.KV/Put". */
  readonly answers?: Record<string, (request: Uint8Array, endpoint: Endpoint) => FakeResponse | Promise<FakeResponse>>;
  /** No member answers anything: each call fails like this, or waits until its time is up. */
  readonly unanswered?: CallFailure | "silent" | undefined;
  /** Called when a stream is opened, and with each message that is sent on it. */
  readonly onStream?: (stream: FakeStream, message: Uint8Array | undefined) => void;
  readonly clock?: Clock;
  /** The memory that is left beside a member in the same container. */
  readonly spareBytes?: () => number;
  readonly runProgram?: (argv: readonly string[], env: Readonly<Record<string, string>>) => ChildEnd;
  readonly passwords?: string[];
  /** What /metrics shows. */
  readonly metrics?: string;
  /** What a page of a member shows, before `metrics`. */
  readonly page?: (endpoint: string, path: string) => string | undefined;
  readonly pageHeaders?: Readonly<Record<string, string>>;
  readonly certificates?: (url: string) => readonly X509Certificate[];
  /** By name of the SRV record. */
  readonly services?: Record<string, readonly { host: string; port: number }[]>;
};

export type FakeRun = {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stdoutBytes: Uint8Array;
  /** Without lines of the log. */
  readonly stderr: string;
  readonly log: readonly Record<string, unknown>[];
  /** What was sent, in order. */
  readonly requests: readonly { readonly path: string; readonly message: Uint8Array; readonly endpoint: string }[];
  /** Settings of each connection. */
  /** Files that were written, by path. */
  readonly written: ReadonlyMap<string, Uint8Array>;
  readonly connections: readonly { readonly endpoint: Endpoint; readonly options: TransportOptions }[];
};

/** Runs a command line in this process, against a scripted member. */
export async function runFake(argv: readonly string[], settings: FakeSettings = {}): Promise<FakeRun> {
  const out: Uint8Array[] = [];
  const err: Uint8Array[] = [];
  const requests: { path: string; message: Uint8Array; endpoint: string }[] = [];
  const connections: { endpoint: Endpoint; options: TransportOptions }[] = [];
  const written = new Map<string, Uint8Array>();
  const into = (list: Uint8Array[]) => ({
    write: (chunk: string | Uint8Array) => void list.push(typeof chunk === "string" ? Buffer.from(chunk) : chunk),
  });
  const io: ProcessIo = {
    programName: settings.programName ?? "etcdctl",
    env: settings.env ?? {},
    stdin: { ...fakeInput(settings.stdin ?? ""), isTerminal: settings.isTerminal ?? false },
    stdout: { ...into(out), isTerminal: settings.isShown ?? false },
    stderr: { ...into(err), isTerminal: settings.isShown ?? false },
    clock: settings.clock ?? realClock,
    now: () => new Date(0),
    availableMemoryBytes: settings.spareBytes ?? (() => Number.POSITIVE_INFINITY),
    readFile: settings.readFile ?? ((path) => settings.files?.[path] ?? missingFile(path)),
    async openInput(path) {
      const bytes = path === undefined ? await io.stdin.all() : io.readFile(path);
      return { chunks: () => [bytes], close() {} };
    },
    createFile: (path) => fakeFile(path, written),
    renameFile(from, to) {
      if (to === "") missingFile(to);
      written.set(to, written.get(from) ?? missingFile(from));
      written.delete(from);
    },
    removeFile: (path) => void written.delete(path),
    mayReplace: (path) => !path.startsWith("/dev/"),
    resolveService: async (name) => settings.services?.[name] ?? missingFile(name),
    openTransport(endpoint, options) {
      connections.push({ endpoint, options });
      return fakeTransport(endpoint, settings, requests);
    },
    httpGetFromMember: async (endpoint, _tls, path) => {
      const body = settings.page?.(endpoint, path) ?? settings.metrics;
      return body === undefined ? undefined : { body, headers: settings.pageHeaders ?? {} };
    },
    fetchCertificates: async (url) => settings.certificates?.(url) ?? [],
    runProgram: async (program, options) =>
      settings.runProgram?.(program, options.env) ?? { kind: "failed", message: "no programs here" },
    startJob: () => Promise.reject(new Error("no jobs here")),
    onInterrupt: () => () => {},
    prompt: async () => settings.passwords?.shift() ?? "",
  };
  const exitCode = await runCommandLine(rootCommand(io.programName), argv, io);
  const lines = Buffer.concat(err)
    .toString()
    .split(/(?<=\n)/);
  return {
    exitCode,
    stdout: Buffer.concat(out).toString(),
    stdoutBytes: Buffer.concat(out),
    stderr: lines.filter((line) => !line.startsWith('{"level"')).join(""),
    log: lines.filter((line) => line.startsWith('{"level"')).map((line) => JSON.parse(line)),
    requests,
    connections,
    written,
  };
}

const realClock: Clock = {
  nowMs: () => performance.now(),
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

function fakeInput(input: string | Uint8Array | AsyncIterable<string>): ProcessIo["stdin"] {
  return {
    isTerminal: false,
    async all() {
      if (typeof input === "string") return Buffer.from(input);
      if (input instanceof Uint8Array) return input;
      const parts: string[] = [];
      for await (const part of input) parts.push(part);
      return Buffer.from(parts.join(""));
    },
    async *lines() {
      if (typeof input !== "string" && !(input instanceof Uint8Array)) return yield* input;
      for (const line of input.toString().split(/(?<=\n)/)) if (line !== "") yield line;
    },
  };
}

function fakeFile(path: string, written: Map<string, Uint8Array>): OutputFile {
  if (path.startsWith("/no/")) missingFile(path);
  written.set(path, new Uint8Array());
  return {
    write: (bytes) => void written.set(path, Buffer.concat([written.get(path) ?? new Uint8Array(), bytes])),
    sync() {},
    close() {},
  };
}

function missingFile(path: string): never {
  throw Object.assign(new Error(`no file ${path}`), { code: "ENOENT" });
}

function fakeTransport(
  endpoint: Endpoint,
  settings: FakeSettings,
  requests: { path: string; message: Uint8Array; endpoint: string }[],
): Transport {
  const clock = settings.clock ?? realClock;
  const open = (path: string, handlers: StreamHandlers, call: CallSettings) => {
    const sent: Uint8Array[] = [];
    let isOver = false;
    const stream: FakeStream = {
      path,
      sent,
      respond: (message) => queueMicrotask(() => !isOver && handlers.onMessage(message)),
      end: (failure) =>
        queueMicrotask(() => {
          if (isOver) return;
          isOver = true;
          handlers.onEnd(failure);
        }),
    };
    settings.onStream?.(stream, undefined);
    if (settings.unanswered === "silent") {
      void silence(call, clock).then((failure) => stream.end(failure));
    } else if (settings.unanswered !== undefined) stream.end(settings.unanswered);
    return {
      pause() {},
      resume() {},
      cancel: () => stream.end({ status: 1, message: "cancelled", wasSent: true }),
      endSending() {},
      send(message: Uint8Array) {
        requests.push({ path, message, endpoint: endpoint.url });
        sent.push(message);
        settings.onStream?.(stream, message);
      },
    };
  };
  return {
    async unary(path, message, call): Promise<UnaryOutcome> {
      requests.push({ path, message, endpoint: endpoint.url });
      if (settings.unanswered !== undefined) {
        const { unanswered } = settings;
        return { kind: "failed", failure: unanswered === "silent" ? await silence(call, clock) : unanswered };
      }
      const response = await settings.answers?.[path]?.(message, endpoint);
      if (response === "silent") return { kind: "failed", failure: await silence(call, clock) };
      if (response instanceof Uint8Array) return { kind: "answer", message: response };
      return { kind: "failed", failure: response ?? { status: 12, message: `nothing answers ${path}`, wasSent: true } };
    },
    serverStream(path, message, call, handlers) {
      const stream = open(path, handlers, call);
      stream.send(message);
      return stream;
    },
    bidi: (path, call, handlers) => open(path, handlers, call),
    close() {},
  };
}

/** How a call ends that nobody answers. */
function silence({ timeoutMs, signal }: CallSettings, clock: Clock): Promise<CallFailure> {
  return new Promise((resolve) => {
    const cancelled = { status: 1, message: "cancelled", wasSent: true };
    signal?.addEventListener("abort", () => resolve(cancelled), { once: true });
    if (timeoutMs === undefined) return;
    clock.after(timeoutMs, () => resolve({ status: 4, message: "the deadline passed", wasSent: true }));
  });
}
