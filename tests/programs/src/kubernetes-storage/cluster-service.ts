import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { Cluster, until } from "@quorate/tests-harness";

/** The program and the number of members. Without a program, it is Quorate. */
export type Store = Readonly<{ etcd: string | undefined; size: number }>;

/**
 * Runs `use` with the URL of a service that starts a new cluster for each request. A request is a JSON list of flags.
 * The response lists the client URLs, and the cluster runs until the client closes that response.
 * @throws if a cluster did not start, or a Quorate member had an incident.
 */
export async function withClusterService<Result>(store: Store, use: (url: string) => Promise<Result>): Promise<Result> {
  const clusters: Promise<void>[] = [];
  const failures: unknown[] = [];
  const server = createServer((request, response) => {
    clusters.push(
      serveCluster(store, request, response).catch((error) => {
        failures.push(error);
        response.destroy();
      }),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const result = await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).finally(() => {
    server.close().closeAllConnections();
    return Promise.all(clusters);
  });
  if (failures.length > 0) throw failures[0];
  return result;
}

async function serveCluster({ etcd, size }: Store, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const closed = once(response, "close");
  const flags = (await json(request)) as string[];
  const explained = etcd === undefined ? [] : [/^/];
  await using cluster = await new Cluster({ size, binary: etcd, flags, explained }).launch();
  const urls = cluster.members.map(({ clientUrl }) => clientUrl);
  for (const url of urls) await until(`${url} to be ready`, async () => (await fetch(`${url}/readyz`)).ok);
  response.write(JSON.stringify(urls));
  await closed;
}
