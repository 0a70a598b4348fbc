import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { ArchiveWriter, type ConditionalStore, openObjectStore, type S3Options } from "../../src/index.js";
import { names, objectStoreConformance, chunks, read } from "./conformance.js";
import { isServerInstalled, kmsKeyId, s3Environment, serverKinds, startS3Server } from "./s3-servers.js";

for (const kind of serverKinds) {
  // It needs the server, which `.ci/run tools` installs.
  describe.skipIf(!isServerInstalled(kind))(`S3Store against ${kind}`, () => {
    let server: Awaited<ReturnType<typeof startS3Server>>;
    let count = 0;
    const isolate = (environment: Record<string, string>): void => {
      for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
    };
    beforeAll(async () => {
      isolate(s3Environment(""));
      server = await startS3Server(kind);
    });
    // Stubs end with each test. Without them the SDK would look for this machine's own credentials.
    beforeEach(() => isolate(server.environment));
    afterAll(async () => {
      await server?.stop();
      vi.unstubAllEnvs();
    });

    const open = (options: S3Options = {}): ConditionalStore => {
      const { bucket, endpoint, credentials } = server;
      return openObjectStore(`s3://${bucket}/case/${++count}`, { endpoint, credentials, pageSize: 2, ...options });
    };

    objectStoreConformance(open);

    it("takes the endpoint and the credentials from the SDK's variables", async () => {
      const store = open({ endpoint: undefined, credentials: undefined });
      await store.put("a", Buffer.from("x"));
      expect(await names(store)).toEqual(["a:1"]);
    });

    it("aborts the multipart upload of a stream that fails", async () => {
      const store = open();
      const uploads = async (): Promise<number> => {
        const { Uploads = [] } = await server.client.listMultipartUploads({
          Bucket: server.bucket,
          Prefix: `case/${count}/unfinished`,
        });
        return Uploads.filter(({ Key }) => Key?.endsWith("unfinished")).length;
      };
      const failing = chunks(Buffer.alloc(9 << 20), async () => {
        throw new Error(`failed with ${await uploads()} upload`);
      });
      await expect(store.put("unfinished", failing)).rejects.toThrow("failed with 1 upload");
      expect(await uploads()).toBe(0);
    });

    it("does not count a backup if the endpoint contains the bucket's name", async () => {
      const store = open({ endpoint: `${server.endpoint}/${server.bucket}` });
      const options = { store, key: undefined, cluster: 1n, minLeaseTtlSeconds: 0, entryAt: () => undefined };
      const backUp = async () => {
        const writer = await ArchiveWriter.open(options, { clock: { wallMs: Date.now } });
        await writer.writeBase({ index: 1, revision: 1, timeMs: 1, chunks: [Buffer.from("database")] });
      };
      await expect(backUp()).rejects.toThrow("without the bucket");
      // The listing is then a read of an existing folder, which SeaweedFS answers with 200.
      await store.put("other", Buffer.from("x"));
      await expect(backUp()).rejects.toThrow("without the bucket");
    });

    if (kind === "MinIO")
      it.each([{ serverSideEncryption: "AES256" }, { serverSideEncryption: "aws:kms", kmsKeyId }] as const)(
        "has the server encrypt with $serverSideEncryption",
        async (options) => {
          const [store, large] = [open(options), randomBytes(9 << 20)];
          await store.put("put", Buffer.from("x"));
          await store.create("created", Buffer.from("x"));
          await store.put("parts", chunks(large));
          for (const name of ["put", "created", "parts"]) {
            const found = await server.client.headObject({ Bucket: server.bucket, Key: `case/${count}/${name}` });
            expect(found.ServerSideEncryption).toBe(options.serverSideEncryption);
            expect(found.SSEKMSKeyId).toBe(options.kmsKeyId && `arn:aws:kms:${kmsKeyId}`);
          }
          expect((await read(store, "parts")).equals(large)).toBe(true);
          expect([await names(store, "pa"), await store.sizeOf("parts")]).toEqual([[`parts:${9 << 20}`], 9 << 20]);
        },
      );

    it("names a wrong secret key as the cause", async () => {
      const store = open({ credentials: { ...server.credentials, secretAccessKey: "wrong" } });
      await expect(store.put("a", Buffer.from("x"))).rejects.toThrow("the secret key is wrong");
    });
  });
}
