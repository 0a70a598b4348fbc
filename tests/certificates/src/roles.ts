// Every place where Quorate verifies a certificate, set up by the product's own functions. They are loaded from the build of a checkout,
// so that two versions can be compared, and run in this process, so that a chain costs only its handshakes.
import { writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import type { SecureContext } from "node:tls";
import { pathToFileURL } from "node:url";
import { type Chain, makeChain, ordinary } from "./chains.js";
import { pem } from "./der.js";
import type { GoVerdict } from "./go.js";
import { request, serveOnce } from "./other-end.js";

export const refused = "refused";
const accepted = "accepted";

export type Role = Readonly<{
  name: string;
  /** Whose certificate the role verifies. */
  verifies: "client" | "server";
  appliesTo?(chain: Chain): boolean;
  /** What etcd does in this role. */
  expected(verdict: GoVerdict): string;
  /** @returns "refused", or "accepted" and the user that the client is taken for. */
  run(chain: Chain, presenter: SecureContext): Promise<string>;
}>;

type Target = { tls: unknown };
type Listener = { listen(address: unknown): Promise<{ port: number }>; stop(options: unknown): Promise<void> };

/** @param directory holds the certificate files. */
export async function openRoles(checkout: string, directory: string) {
  const load = (path: string) => import(pathToFileURL(join(checkout, path)).href);
  const server = (path: string) => load(`apps/server/dist/${path}.js`);
  const { silentLogger: logger } = await load("packages/common/dist/index.js");
  const { createListener, systemPorts } = await load("packages/transport/dist/index.js");
  const { openSocket } = await load("packages/transport/dist/calls/open-socket.js");
  const { peerTarget } = await load("packages/transport/dist/peers/peer-client.js");
  const { createClient } = await load("packages/client/dist/index.js");
  const { parseEndpoint } = await load("packages/client/dist/endpoint.js");
  const { memberTarget } = await load("apps/ctl/dist/connection/member-target.js");
  const { tlsOptionsOf } = await server("serving/listen/open-listeners");
  const { peerTlsOf } = await server("serving/listen/peer-tls");
  const { listenerTls, memberHttpTls } = await server("proxy/client-tls");
  const { verifyMembers } = await server("proxy/discover");
  const { MemberTransport } = await server("proxy/members/member-transport");
  const { connectEndpoint } = await server("lifecycle/join/connect-endpoint");
  const ports = { ...systemPorts(), logger };

  const [certFile, keyFile, trustedCaFile] = ["own.crt", "own.key", "ca.crt"].map((name) => join(directory, name));
  const write = (path: string | undefined, text: string | Buffer): void => writeFileSync(path ?? "", text);
  const own = makeChain(ordinary);
  write(certFile, pem(own.presented));
  write(keyFile, own.key.export({ type: "pkcs8", format: "pem" }));
  write(trustedCaFile, pem(own.trusted));
  const hosts = [own.host];
  const trust = (chain: Chain): string => {
    hosts[0] = chain.host;
    write(trustedCaFile, pem(chain.trusted));
    return pem(chain.trusted);
  };
  const member = {
    ...{ certFile, keyFile, trustedCaFile, clientCertFile: certFile, clientKeyFile: keyFile },
    ...{ requiresClientCertificate: true, allowedCommonNames: [], allowedHostnames: [] },
  };
  const byCommonName = { ...member, allowedCommonNames: ["member"] };
  const isMember = ({ commonName }: GoVerdict): boolean => commonName === "member";

  const listeners: Listener[] = [];
  async function listening(name: string, settings: unknown, allows = (_: GoVerdict) => true): Promise<Role> {
    const tls = tlsOptionsOf(settings, { acceptsPlain: false }, { logger });
    const http = (_: Request, info: { commonName?: string }) => new Response(`<${info.commonName ?? ""}>`);
    const listener: Listener = createListener({ tls, http }, ports);
    listeners.push(listener);
    const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
    const outcome = (body: string | undefined): string =>
      body === undefined ? refused : `${accepted} ${/<.*>/s.exec(body)?.[0]}`;
    return {
      name,
      verifies: "client",
      expected: (go) => (go.client === "" && allows(go) ? `${accepted} <${go.commonName}>` : refused),
      async run(chain, presenter) {
        trust(chain);
        const first = await request(port, presenter);
        if (first.session === undefined) return outcome(first.body);
        const second = await request(port, presenter, first.session);
        if (second.isResumed) resumptions[first.body === undefined ? "refused" : "accepted"]++;
        const [before, after] = [outcome(first.body), outcome(second.body)];
        return before === after ? before : `${before}, but after resumption ${after}`;
      },
    };
  }

  /** @param dial starts a request, and returns what ends it. */
  function dialing(
    name: string,
    dial: (port: number, host: string, ca: string) => () => unknown,
    allows = (_: GoVerdict) => true,
  ): Role {
    return {
      name,
      verifies: "server",
      expected: (go) => (go.server === "" && allows(go) ? accepted : refused),
      async run(chain, presenter) {
        const { port, hasData, onlyFor } = await serveOnce(presenter);
        const close = onlyFor(() => dial(port, chain.host, trust(chain)));
        const outcome = (await hasData) ? accepted : refused;
        await close();
        return outcome;
      },
    };
  }

  const ignore = (): void => {};
  const urlOf = (host: string, port: number): string => `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
  const local = (port: number): string => urlOf("127.0.0.1", port);
  /** Connects to loopback instead of the target's host. */
  function send(port: number, { tls }: Target): () => Promise<unknown> {
    const opened: Promise<Socket> = openSocket({ host: "127.0.0.1", port }, tls, new AbortController().signal);
    const sent = opened.then((socket) => socket.on("error", ignore).end("request").resume(), ignore);
    return () => sent;
  }
  const toPeer = (peerTls: unknown) => {
    const tls = peerTlsOf({ peerTls }, { logger });
    return (port: number, host: string) => send(port, peerTarget(urlOf(host, port), tls));
  };
  const proxyFlags = {
    ...{ "cert-file": certFile, "key-file": keyFile, "trusted-ca-file": trustedCaFile, "client-crl-file": "" },
    ...{ "data-dir": directory, "tls-min-version": "", "tls-max-version": "", "listen-cipher-suites": [] },
  };

  const resumptions = { accepted: 0, refused: 0 };
  const roles: readonly Role[] = [
    await listening("client port", member),
    await listening("peer port, allowed CN", byCommonName, isMember),
    await listening("peer port, allowed hostname", { ...member, allowedHostnames: hosts }, (go) => go.hasHost),
    await listening("gRPC proxy's port", listenerTls(proxyFlags, "127.0.0.1")),
    dialing("peer link", toPeer(member)),
    dialing("peer link, allowed CN", toPeer(byCommonName), isMember),
    dialing("CLI", (port, host, ca) => {
      return send(port, memberTarget(parseEndpoint(urlOf(host, port), true), { ca: Buffer.from(ca) }));
    }),
    dialing("client library", (port, serverName, ca) => {
      const client = createClient({ endpoints: [local(port)], tls: { ca, serverName }, attemptsMax: 1 });
      client.text.get("key").catch(ignore);
      return () => client.close();
    }),
    dialing("--join", (port, serverName) => {
      const endpoints = [{ url: local(port), isSecure: true }];
      const tls = { ca: { file: trustedCaFile }, serverName };
      const endpoint = connectEndpoint(local(port), { endpoints, tls }, 60_000);
      endpoint.list().catch(ignore);
      return () => endpoint.close();
    }),
    dialing("gRPC proxy's calls", (port, serverName, ca) => {
      const options = { tls: { ca, serverName }, connectTimeoutMs: 60_000, receiveBytesMax: 1024 };
      const transport = new MemberTransport(parseEndpoint(local(port), true), options, ports);
      transport.unary("/etcdserverpb.KV/Range", new Uint8Array(), { metadata: new Map() }).catch(ignore);
      return () => transport.close();
    }),
    dialing("gRPC proxy's pages", (port, host, ca) => send(port, peerTarget(urlOf(host, port), memberHttpTls({ ca })))),
    {
      name: "gateway's discovery",
      verifies: "server",
      // It dials the name that it verifies.
      appliesTo: ({ host }) => host === "127.0.0.1",
      expected: (go) => (go.server === "" ? accepted : refused),
      async run(chain, presenter) {
        const { port, onlyFor } = await serveOnce(presenter);
        const options = { domain: chain.host, tls: { ca: trust(chain) } };
        const proven: Promise<unknown> = onlyFor(() => verifyMembers([{ host: chain.host, port }], options));
        return proven.then(
          () => accepted,
          () => refused,
        );
      },
    },
  ];
  const close = () => Promise.all(listeners.map((listener) => listener.stop({ graceMs: 0 })));
  return { roles, resumptions, close };
}
