import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { ClusterPool } from "./cluster-pool.js";

/**
 * Runs `use` with the URL of a service that lends a cluster for each request. A request is a JSON list of flags.
 * The response lists the client URLs, and the client has the cluster until it closes that response.
 * @throws if a cluster did not start, or a Quorate member had an incident.
 */
export async function withClusterService<Result>(
  pool: ClusterPool,
  use: (url: string) => Promise<Result>,
): Promise<Result> {
  const clusters: Promise<void>[] = [];
  const failures: unknown[] = [];
  const server = createServer((request, response) => {
    clusters.push(
      serveCluster(pool, request, response).catch((error) => {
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

async function serveCluster(pool: ClusterPool, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const closed = once(response, "close");
  await pool.lend((await json(request)) as string[], (urls) => {
    response.write(JSON.stringify(urls));
    return closed;
  });
}
