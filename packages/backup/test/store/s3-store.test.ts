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
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type ObjectStore, openObjectStore, parseStoreUrl, type S3Options } from "../../src/index.js";
import { pieces, read } from "./conformance.js";
import { s3Environment } from "./seaweedfs.js";

const credentials = { accessKeyId: "VISIBLEKEYID", secretAccessKey: "visible-secret" };

async function storeAt(listener: RequestListener, options: S3Options = {}): Promise<ObjectStore> {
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

describe("S3Store", () => {
  it("retries a request, in path style and with the given region", async () => {
    const seen: string[] = [];
    const listener: RequestListener = ({ url = "", headers }, response) => {
      seen.push(`${url.split("?")[0]} ${headers.authorization?.split("/")[2]}`);
      response.writeHead(seen.length === 1 ? 503 : 200).end();
    };
    await (await storeAt(listener, { region: "eu-test-1" })).put("a", Buffer.from("x"));
    expect(seen).toEqual(Array(2).fill("/bucket/prefix/a eu-test-1"));
  });

  it.each([
    [[200], true],
    [[412], false],
    [[409], "unknown"],
    [[503, 412], "unknown"],
  ])("takes the responses %j to a creation for %s", async (statuses, outcome) => {
    const conditions: unknown[] = [];
    const store = await storeAt(({ headers }, response) => {
      response.writeHead(statuses[conditions.push(headers["if-none-match"]) - 1] ?? 500).end();
    });
    expect(await store.create?.("a", Buffer.from("x")).catch(() => "unknown")).toBe(outcome);
    expect(conditions).toEqual(statuses.map(() => "*"));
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
    await store.put("b", pieces(Buffer.alloc(9 << 20, "y")));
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
