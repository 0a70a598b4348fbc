import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { inspect } from "node:util";
import {
  authorityExtensions,
  issueCertificate,
  type ModelFault,
  ModelStore,
  serveModelStore,
} from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type ConditionalStore, openObjectStore, type S3Options } from "../../src/index.js";
import { parseStoreUrl } from "../../src/store/store-url.js";
import { Throttling } from "../../src/store/throttling.js";
import { names, chunks, read } from "./conformance.js";
import { s3Environment } from "./s3-servers.js";

const credentials = { accessKeyId: "VISIBLEKEYID", secretAccessKey: "visible-secret" };

async function storeAt(listener: RequestListener, options: S3Options = {}): Promise<ConditionalStore> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const [name, value] of Object.entries(s3Environment(endpoint))) vi.stubEnv(name, value);
  const store = openObjectStore("s3://bucket/prefix", { endpoint, credentials, ...options });
  onTestFinished(() => {
    vi.unstubAllEnvs();
    store.close?.();
    server.close().closeAllConnections();
  });
  return store;
}

async function modelServer(options: S3Options = {}) {
  const model = new ModelStore();
  const server = await serveModelStore(model);
  for (const [name, value] of Object.entries(s3Environment(server.endpoint))) vi.stubEnv(name, value);
  const store = openObjectStore(server.url, { endpoint: server.endpoint, credentials, ...options });
  onTestFinished(() => {
    store.close?.();
    server.close();
  });
  return { model, server, store };
}

describe("S3Store", () => {
  it.each([
    [403, "InvalidObjectState", true],
    [403, "AccessDenied", true],
    [400, "KMS.DisabledException", true],
    [400, "ExpiredToken", undefined],
    [403, "RequestTimeTooSkewed", undefined],
  ])("says whether a read that fails with %i %s concerns the object", async (status, code, isLasting) => {
    const store = await storeAt((_, response) => response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`));
    const { fault } = await read(store, "a").catch((error) => error);
    expect([fault.code, fault.isLasting]).toEqual(["store/failed", isLasting]);
  });

  it("retries a request, in path style and with the given region", async () => {
    const seen: string[] = [];
    const listener: RequestListener = ({ url = "", headers }, response) => {
      seen.push(`${url.split("?")[0]} ${headers.authorization?.split("/")[2]}`);
      response.writeHead(seen.length === 1 ? 503 : 200).end();
    };
    await (await storeAt(listener, { region: "eu-test-1" })).put("a", Buffer.from("x"));
    expect(seen).toEqual(Array(2).fill("/bucket/prefix/a eu-test-1"));
  });

  it.each<[(ModelFault | undefined)[], string | undefined, boolean | "unknown"]>([
    [[undefined], undefined, true],
    [[undefined], "theirs", false],
    ...(["conflict", "throttled", "unavailable", "unreachable", "loses-response"] as const).flatMap(
      (fault): [(ModelFault | undefined)[], string | undefined, boolean][] => [
        [[fault, undefined], undefined, true],
        [[fault, undefined], "theirs", false],
      ],
    ),
    [["loses-response", "conflict", undefined], undefined, true],
    [["conflict", "conflict", "conflict"], undefined, "unknown"],
    [["unavailable", "unavailable", "unavailable"], undefined, "unknown"],
  ])("after the faults %j, takes a creation beside %j for %s", async (faults, existing, outcome) => {
    const { model, store, server } = await modelServer();
    if (existing !== undefined) model.objects.set("a", Buffer.from(existing));
    model.fault = ({ operation }) => (operation === "create" ? faults[model.requests.create - 1] : undefined);
    expect(await store.create("a", Buffer.from("ours")).catch(() => "unknown")).toBe(outcome);
    expect(server.uploads.map((headers) => headers["if-none-match"])).toEqual(faults.map(() => "*"));
    if (outcome !== "unknown") expect(String(model.objects.get("a"))).toBe(existing ?? "ours");
  });

  it("does not guess who created an object that it cannot read after a retry", async () => {
    const { model, store } = await modelServer();
    model.fault = ({ operation }) =>
      operation === "get" ? "denied" : model.requests.create === 1 ? "loses-response" : undefined;
    await expect(store.create("a", Buffer.from("ours"))).rejects.toThrow("AccessDenied");
  });

  it("does not reuse the connection of a refused upload", async () => {
    const ports: unknown[] = [];
    const store = await storeAt(({ socket }, response) => {
      response.writeHead(ports.push(socket.remotePort) === 2 ? 412 : 200).end();
    });
    for (let n = 0; n < 3; n++) await store.create("a", Buffer.from("x"));
    expect(ports.map((port) => port === ports[0])).toEqual([true, true, false]);
  });

  it.each(["", "OK", "{}", "<!doctype html><html><body>It works</body></html>", "<ListAllMyBucketsResult/>"])(
    "does not take the response %j for an empty listing",
    async (page) => {
      const store = await storeAt((_, response) => response.end(page));
      await expect(names(store)).rejects.toThrow("cannot list s3://bucket/prefix/: the response is not an S3 listing");
    },
  );

  const rows = (...keys: string[]): string =>
    keys.map((key) => `<Contents><Key>prefix/${key}</Key><Size>1</Size></Contents>`).join("");
  const inServerOrder = (store: ConditionalStore): Promise<string[]> =>
    Readable.from(store.list(""))
      .map(({ name }) => name)
      .toArray();
  /** Serves these pages, whose responses lack `IsTruncated`. */
  const paged = (...pages: string[]) =>
    storeAt(({ url = "" }, response) => {
      const n = Number(/continuation-token=(\d)/.exec(url)?.[1] ?? 0);
      const next = n + 1 < pages.length ? `<NextContinuationToken>${n + 1}</NextContinuationToken>` : "";
      response.end(`<?xml version="1.0"?>\n<ListBucketResult xmlns="x">${pages[n]}${next}</ListBucketResult>\n`);
    });

  it("reads escaped keys, empty pages, a repeated key and a page that is not sorted", async () => {
    const store = await paged(rows("b", "a&amp;&#x41;&#66;é"), "", rows("b", "c/", "d"));
    expect(await inServerOrder(store)).toEqual(["a&ABé", "b", "d"]);
  });

  it("requests the third page while the second is being used, and gives it up when the caller stops", async () => {
    const third = Promise.withResolvers<{ closed: Promise<unknown> }>();
    const tokens: number[] = [];
    const store = await storeAt(({ url = "" }, response) => {
      const n = Number(/continuation-token=(\d)/.exec(url)?.[1] ?? 0);
      tokens.push(n);
      if (n === 2) return third.resolve({ closed: once(response, "close") });
      const next = `<NextContinuationToken>${n + 1}</NextContinuationToken>`;
      response.end(`<ListBucketResult>${rows(`k${n}`)}${next}</ListBucketResult>`);
    });
    for await (const _ of store.list("")) break;
    for await (const { name } of store.list("")) if (name === "k1" && (await third.promise)) break;
    await (await third.promise).closed;
    expect(tokens).toEqual([0, 0, 1, 2]);
  });

  it("fails a listing whose pages are not in order", async () => {
    await expect(names(await paged(rows("b"), rows("a")))).rejects.toThrow("in the order of their names");
  });

  it.each([rows("a"), `${rows("a")}<Contents><Key>pre`, "<Contents></Contents></ListBucketResult>"])(
    "fails the incomplete listing %s",
    async (rest) => {
      const store = await storeAt((_, response) => response.end(`<ListBucketResult>${rest}`));
      await expect(names(store)).rejects.toThrow("the listing is cut off or malformed");
    },
  );

  it("asks the server to skip the names that the caller does not need", async () => {
    const { model, store } = await modelServer();
    const asked: unknown[] = [];
    model.fault = ({ after }) => void asked.push(after);
    await Readable.from(store.list("a/", undefined, "a/567-r1")).toArray();
    // The start lies before any folder that a server could mistake for an earlier name, such as "a/567".
    expect(asked).toEqual(["a/56"]);
  });

  it.each([
    ["<Error><Code>NoSuchKey</Code></Error>", "deleted"],
    ["", "deleted"],
    ["<Error><Code>NoSuchBucket</Code></Error>", "the bucket does not exist"],
    ["<html><body>No such page</body></html>", "HTTP 404"],
  ])("takes 404 with the body %j for: %s", async (body, outcome) => {
    const store = await storeAt(({ method }, response) =>
      response.writeHead(404).end(method === "GET" && body === "" ? "<Error><Code>NoSuchKey</Code></Error>" : body),
    );
    expect(await store.delete("a").then(() => "deleted", String)).toContain(outcome);
  });

  it("tells a missing object from a missing bucket without a listing", async () => {
    const { model, store } = await modelServer();
    expect([await store.sizeOf("a"), model.requests.list]).toEqual([undefined, 0]);
    const lost = await storeAt((_, response) =>
      response.writeHead(404).end("<Error><Code>NoSuchBucket</Code></Error>"),
    );
    await expect(lost.sizeOf("a")).rejects.toThrow("the bucket does not exist");
  });

  it("reuses the connections of 64 concurrent reads, also of those that stop early, without a warning", async () => {
    const [ports, warn, { signal }] = [new Set<unknown>(), vi.spyOn(process, "emitWarning"), new AbortController()];
    const store = await storeAt(({ socket }, response) => {
      ports.add(socket.remotePort);
      response.end("x");
    });
    const reader = async (): Promise<void> => {
      for (let n = 0; n < 4; n++) for await (const _ of store.get("a", signal)) if (n % 2 === 0) break;
    };
    await Promise.all(Array.from({ length: 64 }, reader));
    // A connection becomes free a moment after its response, so a few more than 64 may be opened.
    expect(ports.size).toBeLessThan(128);
    expect(warn).not.toHaveBeenCalled();
  });

  it("outlasts throttling that the SDK gives up on", async () => {
    const { model, store } = await modelServer();
    model.objects.set("a", Buffer.from("x"));
    model.fault = () => (model.requests.get <= 3 ? "unavailable" : undefined);
    expect(String(await read(store, "a"))).toBe("x");
  });

  it.each([
    ["serves nothing", false, 13],
    ["serves only other requests", true, 161],
  ])("stops repeating a throttled request at a server that %s", async (_, servesOthers, expected) => {
    const throttling: Throttling = new Throttling(async () => {
      if (servesOthers) await throttling.retryWhileThrottled(async () => {}, undefined);
    });
    const request = vi.fn(() => Promise.reject({ $metadata: { httpStatusCode: 503 } }));
    await expect(throttling.retryWhileThrottled(request, undefined)).rejects.toBeDefined();
    expect(request).toHaveBeenCalledTimes(expected);
  });

  it("takes a listing without any field for an empty one", async () => {
    expect(await names(await storeAt((_, response) => response.end("<ListBucketResult/>")))).toEqual([]);
  });

  it("asks for server-side encryption of each object, and not by default", async () => {
    const asked: string[] = [];
    const listener: RequestListener = async (request, response) => {
      const { method, headers } = request;
      const prefix = "x-amz-server-side-encryption";
      asked.push(`${method} ${headers[prefix] ?? "-"} ${headers[`${prefix}-aws-kms-key-id`] ?? "-"}`);
      await buffer(request);
      response.writeHead(200, { etag: "1" }).end(method === "POST" ? "<R><UploadId>1</UploadId></R>" : "");
    };
    const store = await storeAt(listener, { serverSideEncryption: "aws:kms", kmsKeyId: "alias/k" });
    await store.put("a", Buffer.from("x"));
    await store.create("a", Buffer.from("x"));
    await store.put("b", chunks(Buffer.alloc(9 << 20)));
    await (await storeAt(listener)).put("a", Buffer.from("x"));
    const encrypted = ["PUT", "PUT", "POST"].map((method) => `${method} aws:kms alias/k`);
    expect(asked).toEqual([...encrypted, "PUT - -", "PUT - -", "POST - -", "PUT - -"]);
  });

  describe("with a credentials file", () => {
    async function withKeyFile() {
      const made = await modelServer({ credentials: undefined });
      const directory = mkdtempSync(join(tmpdir(), "quorate-aws-"));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      const path = join(directory, "credentials");
      vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", path).stubEnv("AWS_ACCESS_KEY_ID", undefined);
      const issue = (key: string): void => {
        writeFileSync(path, `[default]\naws_access_key_id = ${key}\naws_secret_access_key = secret\n`);
        made.model.fault = ({ client }) => (client === key ? undefined : "unknown-key");
      };
      return { ...made, issue, path };
    }

    it.each(["create", "put", "has", "list"] as const)(
      "uses a new key in the %s that the old one fails",
      async (call) => {
        const { store, issue } = await withKeyFile();
        issue("FIRST");
        await store.put("a", Buffer.from("x"));
        issue("SECOND");
        const calls = {
          create: () => store.create("b", Buffer.from("x")),
          put: () => store.put("b", Buffer.from("x")).then(() => true),
          has: () => store.has("a"),
          list: () => names(store).then(({ length }) => length === 1),
        };
        expect(await calls[call]()).toBe(true);
      },
    );

    it("finds a file that was missing at first", async () => {
      const { store, issue } = await withKeyFile();
      await expect(names(store)).rejects.toThrow("no usable credentials");
      issue("FIRST");
      await expect.poll(() => names(store).catch(String)).toEqual([]);
    });

    it("keeps its key if the file is gone when a request is denied", async () => {
      const { model, store, issue, path } = await withKeyFile();
      issue("FIRST");
      await names(store);
      rmSync(path);
      model.fault = ({ operation }) => (operation === "delete" ? "denied" : undefined);
      await expect(store.delete("a")).rejects.toThrow("AccessDenied");
      expect([await names(store), model.requests.delete]).toEqual([[], 1]);
    });
  });

  it.each([undefined, "", "always the same"])("fails a truncated listing whose token is %j", async (token) => {
    const next = token === undefined ? "" : `<NextContinuationToken>${token}</NextContinuationToken>`;
    const page = `<R><IsTruncated>true</IsTruncated>${next}<Contents><Key>prefix/log/a</Key></Contents></R>`;
    const store = await storeAt((_, response) => response.end(page));
    for (const prefix of ["log/", "log/a"]) {
      await expect(Readable.from(store.list(prefix)).toArray()).rejects.toThrow("no new continuation token");
    }
  });

  it("gives up on a server that does not respond", async () => {
    const store = await storeAt(() => {}, { idleTimeoutMs: 20 });
    await expect(store.put("a", Buffer.from("x"))).rejects.toThrow(
      "cannot write s3://bucket/prefix/a: the request timed out",
    );
  });

  it("gives up on a download that stalls", async () => {
    const listener: RequestListener = (_, response) => response.writeHead(200, { "content-length": 9 }).write("x");
    await expect(read(await storeAt(listener, { idleTimeoutMs: 200 }), "a")).rejects.toThrow(
      "cannot read s3://bucket/prefix/a",
    );
  });

  it("keeps credentials that a server quotes out of its errors", async () => {
    const store = await storeAt(({ headers }, response) => {
      const message = `<Message>${headers.authorization}</Message>`;
      response.writeHead(403).end(`<Error><Code>InvalidAccessKeyId</Code>${message}</Error>`);
    });
    const error = inspect(await store.put("a", Buffer.from("x")).catch((error: unknown) => error), { depth: 9 });
    expect(error).toContain("InvalidAccessKeyId (HTTP 403): the server does not know the access key");
    expect(error).toContain("the server says: AWS4-HMAC-SHA256 Credential=***");
    expect(error).not.toMatch(/visible|Signature=\w/i);
  });

  it("sends the checksum that Object Lock requires with each object and part", async () => {
    const matches: boolean[] = [];
    const store = await storeAt(async (request, response) => {
      const digest = createHash("md5")
        .update(await buffer(request))
        .digest("base64");
      if (request.method === "PUT") matches.push(request.headers["content-md5"] === digest);
      response.writeHead(200, { etag: "1" }).end(request.method === "POST" ? "<R><UploadId>1</UploadId></R>" : "");
    });
    await store.put("a", Buffer.from("x"));
    await store.put("b", chunks(Buffer.alloc(9 << 20, "y")));
    expect(matches).toEqual([true, true, true]);
  });

  it("has a proxy forward plain HTTP, and asks it for a tunnel for TLS", async () => {
    const asked: string[] = [];
    const proxy = createServer(({ url = "", headers }, response) => {
      asked.push(`${url.split("?")[0]} ${headers["proxy-authorization"]}`);
      response.end();
    }).listen(0, "127.0.0.1");
    await once(proxy, "listening");
    proxy.on("connect", ({ url = "" }, socket) => {
      asked.push(`CONNECT ${url}`);
      socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    });
    onTestFinished(() => void proxy.close().closeAllConnections());
    const url = `http://u:p@127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const put = async (endpoint: string) => {
      const store = await storeAt(() => {}, { endpoint });
      vi.stubEnv("HTTP_PROXY", url).stubEnv("HTTPS_PROXY", url).stubEnv("NO_PROXY", "none.invalid");
      return store.put("a", Buffer.from("x"));
    };
    await put("http://s3.invalid:9000");
    await expect(put("https://s3.invalid")).rejects.toThrow("403 Forbidden");
    expect(new Set(asked)).toEqual(
      new Set(["http://s3.invalid:9000/bucket/prefix/a Basic dTpw", "CONNECT s3.invalid:443"]),
    );
  });

  it.each(["AWS_PROFILE", "AWS_DEFAULT_PROFILE"])(
    "takes keys from variables and the region from %s",
    async (variable) => {
      const directory = mkdtempSync(join(tmpdir(), "quorate-aws-"));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      writeFileSync(join(directory, "config"), "[profile p]\nregion=eu-test-2\n");
      let authorization: string | undefined;
      const listener: RequestListener = ({ headers }, response) => {
        authorization = headers.authorization;
        response.end();
      };
      const store = await storeAt(listener, { credentials: undefined });
      vi.stubEnv("AWS_CONFIG_FILE", join(directory, "config"))
        .stubEnv(variable, "p")
        .stubEnv("AWS_ACCESS_KEY_ID", "OWN");
      vi.stubEnv("AWS_REGION", undefined).stubEnv("AWS_DEFAULT_REGION", undefined);
      await store.put("a", Buffer.from("x"));
      expect(authorization).toMatch(/Credential=OWN\/\d+\/eu-test-2\//);
    },
  );

  it.each([
    ["Blocked here", "Error (HTTP 403): the server says: Blocked here"],
    ["<html><body><h1>No</h1>Blocked here<hr></body></html>", "Error (HTTP 403): the server says: No Blocked here"],
    [
      "<Error><Code>XMinioStorageFull</Code><Message>Full</Message></Error>",
      "XMinioStorageFull (HTTP 403): the server says: Full",
    ],
  ])("reports the response %s", async (body, reason) => {
    const store = await storeAt((_, response) => response.writeHead(403).end(body));
    await expect(store.put("a", Buffer.from("x"))).rejects.toThrow(reason);
  });

  it("trusts the authority of AWS_CA_BUNDLE, and no unknown one", async () => {
    const fixture = (name: string) => `${import.meta.dirname}/../../../transport/test/fixtures/${name}`;
    const identity = { cert: readFileSync(fixture("server.crt")), key: readFileSync(fixture("server.key")) };
    const server = createSecureServer(identity, (_, response) => response.end()).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close().closeAllConnections());
    const endpoint = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const putWith = async (bundle: string) => {
      const store = await storeAt(() => {}, { endpoint });
      vi.stubEnv("AWS_CA_BUNDLE", bundle);
      return store.put("a", Buffer.from("x"));
    };
    await putWith(fixture("ca.crt"));
    await expect(putWith("")).rejects.toThrow("AWS_CA_BUNDLE or SSL_CERT_FILE can name its authority");
    await expect(putWith(fixture("none"))).rejects.toThrow(/cannot read AWS_CA_BUNDLE .*none: ENOENT/);
    const store = await storeAt(() => {}, { endpoint });
    vi.stubEnv("AWS_CA_BUNDLE", "");
    await expect(store.put("a", Buffer.from("x"))).rejects.toThrow("can name its authority");
    vi.stubEnv("AWS_CA_BUNDLE", fixture("ca.crt"));
    await store.put("a", Buffer.from("x"));
  });

  it("trusts an intermediate CA without its root, but no other intermediate of that root", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-s3-trust-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    for (const name of ["root", "issuer", "other"])
      issueCertificate(directory, name, { issuer: "root", extensions: authorityExtensions });
    issueCertificate(directory, "server", { issuer: "issuer", extensions: "subjectAltName=IP:127.0.0.1" });
    const file = (name: string) => readFileSync(join(directory, name));
    const identity = { cert: Buffer.concat([file("server.crt"), file("issuer.crt")]), key: file("server.key") };
    const server = createSecureServer(identity, (_, response) => response.end()).listen(0, "127.0.0.1");
    await once(server, "listening");
    onTestFinished(() => void server.close().closeAllConnections());
    const store = await storeAt(() => {}, { endpoint: `https://127.0.0.1:${(server.address() as AddressInfo).port}` });
    vi.stubEnv("AWS_CA_BUNDLE", join(directory, "other.crt"));
    await expect(store.put("a", Buffer.from("x"))).rejects.toThrow("can name its authority");
    vi.stubEnv("AWS_CA_BUNDLE", join(directory, "issuer.crt"));
    await store.put("a", Buffer.from("x"));
  });
});

describe("parseStoreUrl", () => {
  it.each([
    ["s3://bucket", { kind: "s3", bucket: "bucket", prefix: "" }],
    ["s3://my.bucket/a//b@c/", { kind: "s3", bucket: "my.bucket", prefix: "a/b@c/" }],
    ["file:///var/a%20b/", { kind: "directory", path: "/var/a b" }],
  ])("accepts %s", (url, location) => {
    expect(parseStoreUrl(url)).toEqual(location);
  });

  it.each([
    ["/var/visible", "must be s3://"],
    ["file://visible/path", "absolute path"],
    ["s3:///visible", "bucket name"],
    ["s3://visible:9000/bucket", "bucket name"],
    ["s3://key:visible/x@bucket/a", "must not contain credentials"],
    ["s3://bucket/a?secret=visible", "query"],
  ])("refuses %s without quoting it", (url, reason) => {
    expect(() => parseStoreUrl(url)).toThrow(reason);
    expect(() => parseStoreUrl(url)).not.toThrow("visible");
  });
});
