// An S3 server on loopback for the files of a directory. It keeps changes in memory, so the files serve the next run too.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import type { ObjectInfo } from "@quorate/backup";

const pageSize = 1000;

/** Signatures are not checked. Listings have the fields that AWS sends. */
export async function serveBucket(root: string, files: readonly ObjectInfo[], delayMs: number) {
  const names = files.map(({ name }) => name).sort();
  const objects = new Map<string, number | Buffer>(files.map(({ name, bytes }) => [name, bytes]));
  const parts = new Map<string, Buffer[]>();
  const requests: Record<string, number> = { PUT: 0, POST: 0, LIST: 0, GET: 0, HEAD: 0, DELETE: 0 };

  const positionAfter = (name: string): number => {
    let [low, high] = [0, names.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((names[middle] as string) <= name) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  const sizeOf = (name: string): number | undefined => {
    const object = objects.get(name);
    return typeof object === "object" ? object.length : object;
  };
  const put = (name: string, body: Buffer): void => {
    const at = positionAfter(name);
    if (names[at - 1] !== name) names.splice(at, 0, name);
    objects.set(name, body);
  };
  const list = (query: URLSearchParams): string => {
    const prefix = query.get("prefix") ?? "";
    const after = query.get("continuation-token") ?? query.get("start-after") ?? "";
    const rows: string[] = [];
    let at = after >= prefix ? positionAfter(after) : positionAfter(prefix) - Number(objects.has(prefix));
    for (; rows.length < pageSize && names[at]?.startsWith(prefix); at++) {
      const bytes = sizeOf(names[at] as string);
      if (bytes === undefined) continue;
      rows.push(
        `<Contents><Key>${names[at]}</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>&quot;9b2cf535f27731c974343645a3985328&quot;</ETag><Size>${bytes}</Size><StorageClass>STANDARD</StorageClass></Contents>`,
      );
    }
    const hasMore = names[at]?.startsWith(prefix) === true;
    const next = hasMore ? `<NextContinuationToken>${names[at - 1]}</NextContinuationToken>` : "";
    return `<ListBucketResult><IsTruncated>${hasMore}</IsTruncated>${next}${rows.join("")}</ListBucketResult>`;
  };

  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams: query } = new URL(request.url ?? "", "http://127.0.0.1");
    const name = pathname.replace(/^\/[^/]*\/?/, "");
    const kind = query.has("list-type") ? "LIST" : (request.method ?? "");
    requests[kind] = (requests[kind] ?? 0) + 1;
    const [body] = await Promise.all([kind === "PUT" ? buffer(request) : Buffer.alloc(0), setTimeout(delayMs)]);
    if (kind === "LIST") return response.end(list(query));
    if (kind === "GET" || kind === "HEAD") {
      const object = objects.get(name);
      if (object === undefined) return response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
      response.writeHead(200, { "content-length": sizeOf(name) });
      if (kind === "HEAD") return response.end();
      return response.end(typeof object === "object" ? object : readFileSync(join(root, name)));
    }
    if (kind === "DELETE") objects.delete(name);
    else if (query.has("uploads")) parts.set(name, []);
    else if (query.has("partNumber")) parts.get(name)?.push(body);
    else put(name, kind === "PUT" ? body : Buffer.concat(parts.get(name) ?? []));
    return response
      .writeHead(200, { etag: '"0"' })
      .end(kind === "POST" ? "<Result><UploadId>1</UploadId></Result>" : "");
  };
  const server = createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
    respond(request, response).catch(() => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    [Symbol.asyncDispose]: async () => server.close().closeAllConnections(),
  };
}
