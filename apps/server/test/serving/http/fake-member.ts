import { silentLogger } from "@quorate/common";
import { createMetrics } from "@quorate/telemetry";
import type { HttpHandler } from "@quorate/transport";
import type { HttpInfo } from "@quorate/transport/internal";
import type { HttpPorts } from "../../../src/serving/http/http-handler.js";
import type { MemberView } from "../../../src/serving/http/member-view.js";

/** A member that is what a test says it is. */
export class FakeMember implements MemberView {
  active = new Set<string>();
  leads = true;
  learns = false;
  hasFullDisk = false;
  knowsUsers = false;
  readError: string | undefined = undefined;
  clusterVersion: string | undefined = "3.7.0";

  versions() {
    return { server: "3.7.1", cluster: this.clusterVersion, storage: this.clusterVersion };
  }
  serializableRead = () => Promise.resolve(this.readError);
  linearizableRead = () => Promise.resolve(this.leads ? this.readError : "etcdserver: request timed out");
  alarms = () => [...this.active];
  clientUrls = () => ["http://10.0.0.1:2379", "http://[::1]:2379", "http://x; script-src *"];
  hasLeader = () => this.leads;
  isLearner = () => this.learns;
  isDiskFull = () => this.hasFullDisk;
  isAuthEnabled = () => this.knowsUsers;
  raftStatus = () => ({ id: 255n, term: 2 });
}

/** The world of the pages, with nothing real in it. */
export function buildPorts(member: MemberView): HttpPorts {
  return {
    member,
    metrics: createMetrics({ grpcMethods: [] }),
    logger: silentLogger,
    process: {
      argv: ["etcd", "--name=m1"],
      memory: () => ({ heapUsed: 1 }),
      fileDescriptorLimit: () => 1024,
      activeResources: () => ["Timeout", "Timeout", "TCPSocketWrap"],
    },
    wait: () => Promise.resolve(),
    console: {
      files: {
        names: async () => ["index.html", "assets/main-1a2b.js"],
        read: async (name) => new TextEncoder().encode(`content of ${name}`),
      },
      clientUrls: () => member.clientUrls(),
    },
    unroutedResponse: (path) => new Response(`no call: ${path}`, { status: 404 }),
  };
}

/** A request as the listener hands it over. */
export type Asked = {
  method?: string;
  target: string;
  headers?: Record<string, string>;
  host?: string | undefined;
  isTls?: boolean;
  /** Of the client's certificate. */
  commonName?: string;
};

/** Sends a request to a handler, with the target as a socket would have brought it. */
export async function ask(handler: HttpHandler, asked: Asked): Promise<Response> {
  const { method = "GET", target, headers = {}, host = "127.0.0.1:2379", isTls = false } = asked;
  const url = `http://127.0.0.1:2379${target.startsWith("/") ? target : "/"}`;
  const known = ["GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS"].includes(method) ? method : "UNKNOWN";
  const request = new Request(url, { method: known, headers });
  const info = {
    remoteAddress: "127.0.0.1:1",
    isTls,
    commonName: asked.commonName,
    protocol: "HTTP/1.1",
    method,
    target,
    host,
  } as unknown as HttpInfo;
  return handler(request, info);
}
