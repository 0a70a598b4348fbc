import { ModelStore, serveModelStore } from "@quorate/tests-harness";
import { expect, it, onTestFinished, vi } from "vitest";
import { lazyWitnessStores } from "../../src/process/lazy-witness-store.js";

it.each([false, true])("encrypts the witness's objects, at an endpoint of its own: %s", async (hasOwn) => {
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true").stubEnv("AWS_CONFIG_FILE", "/dev/null");
  vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "KEY").stubEnv("AWS_SECRET_ACCESS_KEY", "secret");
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

it("identifies the witness's server, whichever setting names it", async () => {
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true").stubEnv("AWS_CONFIG_FILE", "/dev/null");
  vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", "/dev/null");
  const [first, second] = ["http://127.0.0.1:1", "http://127.0.0.1:2"];
  const marksOf = async (endpoint?: string, witnessEndpoint?: string) => {
    const store = lazyWitnessStores({ endpoint, witnessEndpoint, region: "us-east-1", usesPathStyle: undefined })(
      "s3://bucket/site",
    );
    return store.identify("a/1", new AbortController().signal).finally(() => store.close());
  };
  expect([await marksOf(`${first}/`), await marksOf(second, first), await marksOf(second)]).toEqual([
    [first],
    [first],
    [second],
  ]);
  vi.stubEnv("AWS_ENDPOINT_URL_S3", second);
  expect(await marksOf()).toEqual([second]);
});
