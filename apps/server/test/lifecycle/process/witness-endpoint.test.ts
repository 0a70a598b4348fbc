import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ModelStore, serveModelStore } from "@quorate/tests-harness";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { lazyWitnessStores } from "../../../src/lifecycle/process/lazy-witness-store.js";

beforeEach(() => {
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true").stubEnv("AWS_CONFIG_FILE", "/dev/null");
  vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "KEY").stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
});

it.each([false, true])("encrypts the witness's objects, at an endpoint of its own: %s", async (hasOwn) => {
  const [backup, own] = [await serveModelStore(new ModelStore()), await serveModelStore(new ModelStore())];
  const store = lazyWitnessStores({
    endpoint: backup.endpoint,
    witnessEndpoint: hasOwn ? own.endpoint : undefined,
    region: "us-east-1",
    usesPathStyle: undefined,
    serverSideEncryption: "AES256",
  })(own.url);
  onTestFinished(() => {
    for (const one of [store, backup, own]) one.close();
  });
  await store.create("a/1", Buffer.from("x"), new AbortController().signal);
  const asked = [backup, own].map(({ uploads }) => uploads.map((headers) => headers["x-amz-server-side-encryption"]));
  expect(asked).toEqual(hasOwn ? [[], ["AES256"]] : [["AES256"], []]);
});

/** A server that has only the object `a/1`. */
async function serveFirstRecord() {
  const state = { modified: "Mon, 04 Jan 2027 10:00:00 GMT" };
  const server = createServer(({ url = "" }, response) => {
    if (url.includes("/a/1")) response.writeHead(200, { "last-modified": state.modified }).end("record");
    else response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
  }).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return { state, endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

function marksOf(endpoint?: string, witnessEndpoint?: string, name = "a/1"): Promise<readonly string[]> {
  const open = lazyWitnessStores({ endpoint, witnessEndpoint, region: "us-east-1", usesPathStyle: true });
  const store = open("s3://bucket/site");
  return store.identify(name, new AbortController().signal).finally(() => store.close());
}

it("identifies the witness's server, whichever setting names it", async () => {
  const [{ endpoint: first }, { endpoint: second }] = [await serveFirstRecord(), await serveFirstRecord()];
  const [ofFirst, ofSecond] = [await marksOf(`${first}/`), await marksOf(second)];
  expect(new Set([...ofFirst, ...ofSecond]).size).toBe(2);
  expect(await marksOf(second, first)).toEqual(ofFirst);
  vi.stubEnv("AWS_ENDPOINT_URL_S3", second);
  expect(await marksOf()).toEqual(ofSecond);
});

it("tells the witness from a copy that has taken over its endpoint", async () => {
  const { endpoint, state } = await serveFirstRecord();
  const original = await marksOf(endpoint);
  state.modified = "Tue, 05 Jan 2027 10:00:00 GMT";
  expect(new Set([...original, ...(await marksOf(endpoint))]).size).toBe(2);
  expect(await marksOf(endpoint, undefined, "a/2")).toEqual([]);
});
