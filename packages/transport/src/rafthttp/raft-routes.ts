import { AssertionError, type MemberId } from "@quorate/common";
import { formatId, withCode } from "@quorate/common/internal";
import { rejecterLogMessages } from "../peers/rejection-log.js";
import { type BodyWait, readAll, withStallTimeout } from "./bodies.js";
import type { EtcdLink, StreamKind } from "./etcd-link.js";
import { MessageParser } from "./frames.js";
import { type LinkHost, quorateHeader } from "./link-host.js";

/** A request to the peer port. */
export type RouteCall = Readonly<{
  method: string;
  path: string;
  headers: Headers;
  body: AsyncIterable<Uint8Array> | undefined;
}>;

/** A member's links, as its routes need them. A link holds the connections to one peer in etcd's protocol. */
export interface Links {
  get(member: MemberId): EtcdLink | undefined;
  /** Returns the link to a member, and creates one for a member that is not in the member list. */
  admit(member: MemberId): EtcdLink;
}

/** An error response. 403 and 410 are reserved for removed members: etcd exits when it gets one. */
class HttpRejection extends Error {
  readonly code = "transport/refused";
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The lines that etcd logs for each rejection message. */
const etcdLogMessages: Readonly<Record<string, readonly string[]>> = {
  "incompatible version": rejecterLogMessages.version,
  "cluster ID mismatch": rejecterLogMessages.cluster,
  "to field mismatch": rejecterLogMessages.member,
  "removed member": rejecterLogMessages.removed,
  "cannot process message from removed member": rejecterLogMessages.removed,
  "error sender not found": ["failed to find remote peer in cluster"],
};

const streamPath = /^\/raft\/stream\/(message|msgapp)\/([^/]*)$/;

/** Serves `/raft` and the paths below it. */
export class RaftRoutes {
  private readonly host: LinkHost;
  private readonly links: Links;
  /** The total size of the request bodies that are being read into memory. */
  private heldBytes = 0;
  private isReceivingSnapshot = false;
  /** The latest read of the incoming snapshot's body. Another upload aborts it if it has stalled. */
  private snapshotWait: BodyWait | undefined;

  constructor(host: LinkHost, links: Links) {
    this.host = host;
    this.links = links;
  }

  serve(call: RouteCall): Promise<Response> {
    return this.catchRejections(call, () => {
      if (call.path === "/raft") return this.message(call);
      if (call.path === "/raft/snapshot") return this.snapshot(call);
      if (call.path === "/raft/probing") return this.probe();
      const [, kind, caller = ""] = streamPath.exec(call.path) ?? [];
      if (kind === undefined) throw new HttpRejection(404, "404 page not found");
      return this.stream(call, kind as StreamKind, caller);
    });
  }

  /** Reads a request's whole body within the limits of the peer port, then lets `route` respond. */
  withBody(
    call: RouteCall,
    bytesMax: number,
    route: (body: Uint8Array) => Promise<Response> | Response,
  ): Promise<Response> {
    return this.catchRejections(call, async () => route(await this.read(call, bytesMax)));
  }

  private async catchRejections(call: RouteCall, run: () => Promise<Response> | Response): Promise<Response> {
    try {
      return await run();
    } catch (error) {
      if (!(error instanceof HttpRejection)) throw error;
      const { status, message } = error;
      const fields = {
        "local-member-id": formatId(this.host.self),
        "local-member-cluster-id": formatId(this.host.cluster),
        "remote-peer-id": (call.headers.get("x-server-from") ?? "").slice(0, 16),
        "remote-peer-cluster-id": (call.headers.get("x-etcd-cluster-id") ?? "").slice(0, 16),
        "url.path": call.path.slice(0, 64),
        error: message,
      };
      for (const line of ["rejected a request in etcd's peer protocol", ...(etcdLogMessages[message] ?? [])])
        this.host.warn(line, fields);
      // Closing also frees a connection whose body has stalled.
      const headers = { ...this.headers(), "content-type": "text/plain; charset=utf-8", connection: "close" };
      return new Response(`${message}\n`, { status, headers });
    }
  }

  private probe(): Response {
    const body = JSON.stringify({ OK: true, Now: new Date(this.host.clock.wallMs()).toISOString() });
    return new Response(`${body}\n`, { headers: { ...this.headers(), [quorateHeader]: "true" } });
  }

  private stream(call: RouteCall, kind: StreamKind, caller: string): Response {
    const from = this.caller(call, "GET", caller);
    if (this.host.owner.isRemoved(from)) throw new HttpRejection(410, "removed member");
    const link = this.links.get(from);
    if (link === undefined) throw new HttpRejection(404, "error sender not found");
    if (call.headers.get("x-raft-to") !== formatId(this.host.self)) throw new HttpRejection(412, "to field mismatch");
    link.markAsEtcd(versionOf(call));
    if (link.program?.kind !== "etcd") throw new HttpRejection(503, "this peer ran Quorate a moment ago");
    return new Response(link.attach(kind), { headers: this.headers() });
  }

  private async message(call: RouteCall): Promise<Response> {
    const from = this.verifyPostSender(call);
    const message = await this.read(call, this.host.limits.messageBytesMax);
    const problem = this.host.deliver(from, message, "pipeline");
    if (problem !== undefined) throw new HttpRejection(400, problem);
    // A lagging member must be able to respond to a leader that is not yet in its member list.
    this.links.admit(from).markAsEtcd(versionOf(call));
    return new Response(null, { status: 204, headers: this.headers() });
  }

  private async snapshot(call: RouteCall): Promise<Response> {
    const from = this.verifyPostSender(call);
    // A leader that is not in the member list has a link by now, because it posts a heartbeat before a snapshot.
    if (this.links.get(from) === undefined) throw new HttpRejection(404, "error sender not found");
    const { limits, clock, metrics, owner } = this.host;
    const startMs = clock.monotonicMs();
    if (this.isReceivingSnapshot) {
      // An upload over a broken link leaves its connection open. Abort it, so that the sender's next attempt is
      // accepted.
      if (startMs - (this.snapshotWait?.sinceMs ?? startMs) >= limits.keepAliveTimeoutMs) this.snapshotWait?.abort();
      throw new HttpRejection(503, "another snapshot is being received");
    }
    const ended = metrics.startSnapshot("receive", from);
    let isSuccess = false;
    this.isReceivingSnapshot = true;
    try {
      const chunks = withStallTimeout(call.body, limits.snapshotStallMs, clock, (wait) => {
        this.snapshotWait = wait;
      });
      const { store, file } = await splitSnapshot(chunks, limits.messageBytesMax)
        .then(({ message, file }) => ({ store: owner.snapshot(from, message), file }))
        .catch((error: Error) => {
          throw new HttpRejection(400, `failed to decode raft message (${error.message})`);
        });
      await store(file);
      isSuccess = true;
      return new Response(null, { status: 204, headers: this.headers() });
    } catch (error) {
      if (error instanceof AssertionError || error instanceof HttpRejection) throw error;
      throw new HttpRejection(500, `failed to save KV snapshot (${(error as Error).message})`);
    } finally {
      this.isReceivingSnapshot = false;
      ended({ isSuccess, tookMs: clock.monotonicMs() - startMs });
    }
  }

  private verifyPostSender(call: RouteCall): MemberId {
    const from = this.caller(call, "POST", call.headers.get("x-server-from") ?? "");
    if (this.host.owner.isRemoved(from)) throw new HttpRejection(403, "cannot process message from removed member");
    return from;
  }

  /** Checks the method, versions and cluster ID of a request. @returns the caller's member ID, parsed from `id`. */
  private caller(call: RouteCall, method: string, id: string): MemberId {
    const { headers } = call;
    const { owner, cluster, self } = this.host;
    if (call.method !== method) throw new HttpRejection(405, "Method Not Allowed");
    const [theirs, theirMin] = [
      versionRank(versionOf(call)),
      versionRank(headers.get("x-min-cluster-version") ?? "3.0.0"),
    ];
    if (!(theirs >= versionRank("3.0.0") && theirMin <= versionRank(owner.version()))) {
      throw new HttpRejection(412, "incompatible version");
    }
    if (headers.get("x-etcd-cluster-id") !== formatId(cluster)) throw new HttpRejection(412, "cluster ID mismatch");
    const from = (/^[0-9a-f]{1,16}$/.test(id) ? BigInt(`0x${id}`) : 0n) as MemberId;
    if (from === 0n || from === self) throw new HttpRejection(method === "GET" ? 404 : 400, "invalid from");
    // The caller runs Quorate if it says so, or if it is connected in Quorate's own ("native") protocol.
    if (headers.has(quorateHeader) || owner.hasNativeLink(from)) {
      throw new HttpRejection(409, "Quorate members use their own peer protocol with each other");
    }
    return from;
  }

  private async read(call: RouteCall, bytesMax: number): Promise<Uint8Array> {
    const { limits, clock } = this.host;
    const untilMs = clock.monotonicMs() + limits.snapshotStallMs;
    // This request's share of `heldBytes`.
    let held = 0;
    const admit = (bytes: number): void => {
      held += bytes;
      this.heldBytes += bytes;
      if (this.heldBytes > 2 * limits.messageBytesMax)
        throw new HttpRejection(503, "too many requests are being received");
      if (clock.monotonicMs() > untilMs) throw new HttpRejection(408, "the body arrives too slowly");
    };
    try {
      if (Number(call.headers.get("content-length")) > bytesMax) {
        throw withCode("transport/too-large", new RangeError(`the body exceeds the limit of ${bytesMax} bytes`));
      }
      return await readAll(withStallTimeout(call.body, limits.keepAliveTimeoutMs, clock), bytesMax, admit);
    } catch (error) {
      if (error instanceof HttpRejection) throw error;
      throw new HttpRejection(
        error instanceof RangeError ? 413 : 400,
        `error reading body (${(error as Error).message})`,
      );
    } finally {
      this.heldBytes -= held;
    }
  }

  private headers(): Record<string, string> {
    return { "x-etcd-cluster-id": formatId(this.host.cluster), "x-server-version": this.host.owner.version() };
  }
}

/** The body of a snapshot is one message with its length, then the file until the body ends. */
async function splitSnapshot(
  chunks: AsyncGenerator<Uint8Array, void>,
  messageBytesMax: number,
): Promise<{ message: Uint8Array; file: AsyncIterable<Uint8Array> }> {
  const frames = new MessageParser(messageBytesMax);
  async function* file(): AsyncGenerator<Uint8Array> {
    const first = frames.rest();
    if (first.length > 0) yield first;
    yield* chunks;
  }
  for (;;) {
    const next = await chunks.next();
    if (next.done === true) throw withCode("transport/malformed", new Error("unexpected EOF"));
    frames.push(next.value);
    const message = frames.next();
    if (message !== undefined) return { message, file: file() };
  }
}

function versionOf({ headers }: RouteCall): string {
  return (headers.get("x-server-version") ?? "").slice(0, 64);
}

/** Packs major.minor into a number that sorts like it. NaN for an invalid version. */
function versionRank(version: string): number {
  const [, major, minor] = /^(\d{1,3})\.(\d{1,3})\.\d/.exec(version) ?? [];
  return Number(major) * 1000 + Number(minor);
}
