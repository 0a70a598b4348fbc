import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { type ModelOperation, ModelRejection, type ModelStore } from "./model-store.js";

const bucket = "bucket";
const operations: Readonly<Record<string, ModelOperation>> = { PUT: "put", HEAD: "has", DELETE: "delete" };

/**
 * Serves a model store on loopback as the S3 bucket `bucket`, without multipart uploads or pages. Signatures are not
 * checked. The client of a request is its access key ID.
 */
export async function serveModelStore(model: ModelStore) {
  /** The headers of each request that stores an object. */
  const uploads: IncomingHttpHeaders[] = [];
  const server = createServer((request, response) => {
    if (request.method === "PUT") uploads.push(request.headers);
    respond(model, request, response).catch((error: unknown) => {
      if (error instanceof ModelRejection && error.status > 0)
        refuse(response, error.status, error.code, error.message);
      else response.destroy();
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    url: `s3://${bucket}`,
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    uploads,
    close: (): void => server.close().closeAllConnections(),
  };
}

async function respond(model: ModelStore, request: IncomingMessage, response: ServerResponse): Promise<unknown> {
  const { method = "", headers } = request;
  const { pathname, searchParams } = new URL(request.url ?? "", "http://127.0.0.1");
  const isListing = searchParams.has("list-type");
  const plain = operations[method] ?? (isListing ? "list" : "get");
  const operation = plain === "put" && headers["if-none-match"] === "*" ? "create" : plain;
  const name = isListing ? (searchParams.get("prefix") ?? "") : decodeURIComponent(pathname.slice(bucket.length + 2));
  const client = /Credential=([^/]*)/.exec(headers.authorization ?? "")?.[1];
  const gone = new AbortController();
  response.on("close", () => gone.abort());
  const after = searchParams.get("start-after") ?? undefined;
  const found = await model.perform({ operation, name, client, after }, await buffer(request), gone.signal);
  if (found.isWebPage === true) return response.writeHead(200, { "content-type": "text/html" }).end(found.bytes);
  if (!found.isDone) {
    return operation === "create" ? refuse(response, 412, "PreconditionFailed") : refuse(response, 404, "NoSuchKey");
  }
  if (found.listed === undefined)
    return response.writeHead(200, { etag: '"0"', "content-length": found.bytes?.length ?? 0 }).end(found.bytes);
  const rows = found.listed.map((one) => `<Contents><Key>${one.name}</Key><Size>${one.bytes}</Size></Contents>`);
  const head = `<Name>${bucket}</Name><KeyCount>${rows.length}</KeyCount><IsTruncated>false</IsTruncated>`;
  return response.end(`<ListBucketResult>${head}${rows.join("")}</ListBucketResult>`);
}

function refuse(response: ServerResponse, status: number, code: string, message = code): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>${message}</Message></Error>`);
}
