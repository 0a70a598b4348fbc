import type { Clock } from "@quorate/common";
import { authorityOf } from "@quorate/common/internal";
import { createCallChannel, GrpcServices, type ListenerPorts } from "@quorate/transport";
import { httpGet, openSocket, peerTarget } from "@quorate/transport/internal";
import type { Config } from "../../../config/config.js";
import { listenerOptions, type OpenListener, openListeners } from "../../../serving/listen/open-listeners.js";
import { peerTlsOf } from "../../../serving/listen/peer-tls.js";

/**
 * The protocol that passes through a peer URL. "unknown": the URL does not reach this process from here, but may from
 * its peers.
 */
export type PeerPath = Readonly<{ url: string; carries: "http2" | "http1-only" | "unknown" }>;

const echoMethod = "/quoratepb.PeerPath/Echo";
const [timeoutMs, attempts] = [5000, 2];

/**
 * Opens the peer port for a moment, and calls it at each URL, as etcd would (HTTP/1.1) and as Quorate would (HTTP/2).
 * This reveals a proxy that carries only the former.
 */
export async function probePeerPaths(
  urls: readonly string[],
  config: Config,
  ports: ListenerPorts,
): Promise<readonly PeerPath[]> {
  // A random value, by which this process recognizes its own response.
  const token = Buffer.from(ports.random.bytes(16)).toString("hex");
  const services = new GrpcServices();
  services.bidi(echoMethod, (call) => call.onMessage((message) => void call.send(message)));
  const http = ({ url }: Request) =>
    url.endsWith(token) ? new Response(token) : new Response("not started\n", { status: 503 });
  const probe = async (url: string): Promise<PeerPath["carries"]> => {
    const target = peerTarget(url, peerTlsOf(config, ports));
    for (let attempt = 1; attempt <= attempts; attempt++) {
      const page = await httpGet(target, { path: `/version?${token}`, timeoutMs, bodyBytesMax: 1024 }).catch(
        () => undefined,
      );
      if (page?.body !== token) return "unknown";
      if (await isEchoed(target, ports.clock)) return "http2";
    }
    return "http1-only";
  };
  const opened: OpenListener[] = [];
  try {
    const failure = await openListeners(
      {
        kind: "peer",
        plans: config.peerListeners,
        optionsFor: (plan) => ({ ...listenerOptions(config, "peer", plan, ports), services, http }),
      },
      opened,
      ports,
    );
    // The start itself reports a port that is in use, for example by an etcd that still runs.
    if (failure !== undefined) return [];
    return await Promise.all(urls.map(async (url) => ({ url, carries: await probe(url) })));
  } finally {
    await Promise.all(opened.map(({ listener }) => listener.stop({ graceMs: 0 })));
  }
}

/** The stream stays open, because a proxy that buffers requests cannot carry the peer protocol either. */
async function isEchoed({ socketAddress, tls, route }: ReturnType<typeof peerTarget>, clock: Clock): Promise<boolean> {
  const channel = createCallChannel(
    {
      scheme: tls === undefined ? "http" : "https",
      authority: authorityOf(socketAddress),
      connect: (signal) => openSocket(socketAddress, tls, signal, route),
      connectTimeoutMs: timeoutMs,
      answerBytesMax: 1024,
    },
    { clock },
  );
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timer = clock.after(timeoutMs, () => resolve(false));
  const events = { message: () => resolve(true), ended: () => resolve(false) };
  channel.stream({ path: echoMethod, metadata: new Map() }, events).write(Uint8Array.of(1));
  try {
    return await promise;
  } finally {
    timer.cancel();
    channel.close();
  }
}
