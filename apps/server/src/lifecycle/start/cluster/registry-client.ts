import { type Client, ClientError, createClient, prefix as below } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import type { RegistrySettings } from "../../../config/config.js";
import { type Registry, PermanentDiscoveryError } from "./registry-discovery.js";

/** A server may treat more frequent pings as abuse and close the connection. Go's client has the same minimum. */
const pingMinMs = 10_000;

/** The status codes that are worth a retry. */
const transientCodes: ReadonlySet<number | undefined> = new Set([
  StatusCode.Unavailable,
  StatusCode.DeadlineExceeded,
  StatusCode.ResourceExhausted,
  StatusCode.Canceled,
]);

/**
 * Creates a client for the etcd cluster that acts as the discovery service. It connects on first use.
 * @throws ClientError for addresses and certificates that cannot be used.
 */
export function openRegistry(settings: RegistrySettings): Registry {
  const { endpoints, tls, credentials, dialTimeoutMs, requestTimeoutMs, keepAlive } = settings;
  const client = createClient({
    endpoints,
    tls,
    credentials,
    connectTimeoutMs: dialTimeoutMs,
    timeoutMs: requestTimeoutMs,
    pings: { everyMs: Math.max(keepAlive.everyMs, pingMinMs), timeoutMs: keepAlive.timeoutMs },
  });
  return registryOf(client);
}

function registryOf(client: Client): Registry {
  return {
    read: (key) => withRegistryErrors(async () => (await client.text.get(key))?.value),
    list: (prefix) =>
      withRegistryErrors(async () => {
        const { entries, header } = await client.text.read(below(prefix));
        return { entries, revision: header.revision };
      }),
    write: (key, value) =>
      withRegistryErrors(async () => void (await client.text.put(key, value, { retryWrites: "always" }))),
    changed: (prefix, fromRevision) =>
      withRegistryErrors(async () => {
        await using watch = client.text.watch(below(prefix), { startRevision: fromRevision });
        try {
          for await (const _ of watch) return;
        } catch (error) {
          // A compacted revision also means that something has changed.
          if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
        }
      }),
    close: () => client.close(),
  };
}

async function withRegistryErrors<Result>(call: () => Promise<Result>): Promise<Result> {
  try {
    return await call();
  } catch (error) {
    const isFinal = error instanceof ClientError && !transientCodes.has(error.status);
    throw isFinal ? new PermanentDiscoveryError(error.message, { cause: error }) : error;
  }
}
