import type { IncomingMessage } from "node:http";
import { finished } from "node:stream/promises";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import type { CompletedPart, ListObjectsV2Request, PutObjectRequest, S3 } from "@aws-sdk/client-s3";
import { invalidArgument, withCode } from "@quorate/common/internal";
import { digestOf } from "./digest.js";
import { contentEquals } from "./content-equals.js";
import type { ObjectInfo, ConditionalStore, StorePurpose } from "./object-store.js";
import { idleTimeoutDefaultMs, listPage, S3Clients, type S3Options, secretsOf } from "./s3-clients.js";
import { describeS3Failure } from "./s3-failure.js";
import { areOutOfOrder, inOrder } from "./s3-listing.js";
import { StoreError } from "./store-error.js";
import { Throttling } from "./throttling.js";
import { untilAborted } from "./until-aborted.js";

/** With S3's limit of 10,000 parts, an object can have 78 GiB. */
const partBytes = 8_388_608;
const abortTimeoutMs = 5000;
/** The SDK repeats requests after 429, 503 and broken connections, but not after the 409 of concurrent creations. */
const conflictPausesMs = [50, 200];

type Operation = "write" | "read" | "list" | "delete";
type Request<T> = (s3: S3, options: { abortSignal?: AbortSignal }) => Promise<T>;
type SdkError = Readonly<{ name?: string; $metadata?: { httpStatusCode?: number; attempts?: number } }>;

/** Servers refuse an expired session token with 400. */
const mayBeCredentials = ({ name, $metadata }: SdkError): boolean =>
  name === "CredentialsProviderError" || [400, 401, 403].includes($metadata?.httpStatusCode ?? 0);

/** A cold storage class or a policy gives 403. A KMS key that is disabled or deleted gives 400. */
const refusesObject = ({ name = "", $metadata }: SdkError): boolean =>
  ["InvalidObjectState", "AccessDenied"].includes(name) ||
  ($metadata?.httpStatusCode === 400 && name.startsWith("KMS.") && !name.includes("Throttling"));

/** Stores objects under a prefix of an S3 bucket. */
export class S3Store implements ConditionalStore {
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #options: S3Options;
  readonly #clients: S3Clients;
  /** Undefined for a witness, which has deadlines of seconds and must learn of throttling at once. */
  readonly #throttling: Throttling | undefined;

  constructor(location: { bucket: string; prefix: string }, options: S3Options & Readonly<{ purpose?: StorePurpose }>) {
    this.#bucket = location.bucket;
    this.#prefix = location.prefix;
    this.#options = options;
    this.#clients = new S3Clients(options);
    this.#throttling = options.purpose === "witness" ? undefined : new Throttling();
  }

  async put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    if (typeof body !== "object") invalidArgument("body", "a Uint8Array or an async iterable", body);
    const bucketAndKey = this.#bucketAndKey(name);
    const send = <T>(request: Request<T>): Promise<T> => this.#send("write", name, request, signal);
    const putSingle = async (Body: Uint8Array) => {
      const object = { ...bucketAndKey, ...this.#encryption, Body, ContentMD5: await md5Of(Body) };
      return send((s3, options) => s3.putObject(object, options));
    };
    if (body instanceof Uint8Array) return void (await putSingle(body));
    let UploadId: string | undefined;
    const Parts: CompletedPart[] = [];
    try {
      for await (const { bytes: Body, isLast } of partsOf(body)) {
        if (isLast && UploadId === undefined) return void (await putSingle(Body));
        const start = { ...bucketAndKey, ...this.#encryption };
        UploadId ??= (await send((s3, options) => s3.createMultipartUpload(start, options))).UploadId;
        const PartNumber = Parts.length + 1;
        const part = { ...bucketAndKey, UploadId, PartNumber, Body, ContentMD5: await md5Of(Body) };
        const { ETag } = await send((s3, options) => s3.uploadPart(part, options));
        Parts.push({ ETag, PartNumber });
      }
      const upload = { ...bucketAndKey, UploadId, MultipartUpload: { Parts } };
      await send((s3, options) => s3.completeMultipartUpload(upload, options));
    } catch (error) {
      if (UploadId === undefined) throw error;
      const abort: Request<unknown> = (s3, options) => s3.abortMultipartUpload({ ...bucketAndKey, UploadId }, options);
      // If this fails too, the parts stay until a lifecycle rule of the bucket removes them.
      const aborting = this.#send("write", name, abort, AbortSignal.timeout(abortTimeoutMs)).catch(() => {});
      await untilAborted(aborting, signal);
      throw error;
    }
  }

  async create(name: string, Body: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    if (!(Body instanceof Uint8Array)) invalidArgument("body", "a Uint8Array", Body);
    const condition = { ContentMD5: await md5Of(Body), IfNoneMatch: "*" };
    const object = { ...this.#bucketAndKey(name), ...this.#encryption, Body, ...condition };
    let attempts = 0;
    const request: Request<boolean> = async (s3, options) => {
      for (let round = 0; ; round++) {
        try {
          await s3.putObject(object, options);
          return true;
        } catch (error) {
          const { httpStatusCode, attempts: made = 1 } = (error as SdkError).$metadata ?? {};
          attempts += made;
          if (httpStatusCode === 412) return false;
          const pauseMs = conflictPausesMs[round];
          if (httpStatusCode !== 409 || pauseMs === undefined) throw error;
          await sleep(pauseMs * (0.5 + Math.random()), undefined, { signal });
        }
      }
    };
    if (await this.#send("write", name, request, signal)) return true;
    // After a retry, the object that exists may be that of an earlier attempt.
    return attempts > 1 && contentEquals(this.get(name, signal), Body);
  }

  async *get(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const { Body } = await this.#send(
      "read",
      name,
      (s3, options) => s3.getObject(this.#bucketAndKey(name), options),
      signal,
    );
    const stream = Body as IncomingMessage;
    const chunks = stream[Symbol.asyncIterator]();
    const stall = (): void =>
      void stream.destroy(Object.assign(withCode("store/stalled", new Error("stalled")), { name: "TimeoutError" }));
    try {
      for (;;) {
        // The SDK's timeout ends with the response's headers.
        const timer = setTimeout(stall, this.#options.idleTimeoutMs ?? idleTimeoutDefaultMs);
        const { done, value } = await untilAborted(chunks.next(), signal).finally(() => clearTimeout(timer));
        if (done === true) return;
        yield value as Uint8Array;
      }
    } catch (error) {
      throw await this.#failure("read", name, { error }, signal);
    } finally {
      // A response that has arrived whole is drained, so that its connection serves the next request.
      if (stream.complete) while (stream.read() !== null);
      else stream.destroy();
    }
  }

  async has(name: string, signal?: AbortSignal): Promise<boolean> {
    return (await this.sizeOf(name, signal)) !== undefined;
  }

  async sizeOf(name: string, signal?: AbortSignal): Promise<number | undefined> {
    const head: Request<number | undefined> = (s3, options) =>
      s3.headObject(this.#bucketAndKey(name), options).then(
        ({ ContentLength }) => ContentLength,
        (error: SdkError) => (error.$metadata?.httpStatusCode === undefined ? Promise.reject(error) : undefined),
      );
    // The response to HEAD has no body. That to GET tells a missing object from a missing bucket or a refusal.
    const get: Request<number | undefined> = (s3, options) =>
      s3.getObject(this.#bucketAndKey(name), options).then(
        ({ Body, ContentLength = 0 }) => {
          (Body as IncomingMessage).destroy();
          return ContentLength;
        },
        (error: SdkError) => (error.name === "NoSuchKey" ? undefined : Promise.reject(error)),
      );
    return (await this.#send("read", name, head, signal)) ?? this.#send("read", name, get, signal);
  }

  /**
   * One identifier holds both the endpoint and the object's time, because a replicated bucket keeps the time, and a new
   * server may take over the endpoint. The endpoint comes from the options or the SDK's settings.
   */
  identify(name: string, signal?: AbortSignal): Promise<readonly string[]> {
    const find: Request<string[]> = async (s3, options) => {
      const endpoint = this.#options.endpoint ?? (await s3.config.serviceConfiguredEndpoint?.());
      const url = endpoint === undefined ? undefined : new URL(endpoint);
      const server = url === undefined ? "AWS" : url.origin + url.pathname.replace(/\/$/, "");
      // Unlike HEAD, GET tells a missing object from a missing bucket.
      return s3.getObject(this.#bucketAndKey(name), options).then(
        async ({ Body, LastModified }) => {
          await finished((Body as IncomingMessage).resume());
          return [`${server} modified ${LastModified?.getTime() ?? 0}`];
        },
        (error: SdkError) => (error.name === "NoSuchKey" ? [] : Promise.reject(error)),
      );
    };
    return this.#send("read", name, find, signal);
  }

  async *list(prefix: string, signal?: AbortSignal, after = ""): AsyncGenerator<ObjectInfo> {
    const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
    // Servers that keep objects in folders differ in what they skip for a name in another folder. SeaweedFS also skips
    // the folder "a" after "a" or "a-", so the server gets a start that sorts before any such folder.
    const start = folder + (/^[0-~]*/.exec(after.slice(folder.length))?.[0] ?? "").slice(0, -1);
    // Whether the server can be asked to begin at `start`. In either case, names up to `after` are filtered out below.
    const skips = start > prefix && after.startsWith(prefix) && !after.includes("/", folder.length);
    const query = { Bucket: this.#bucket, Prefix: this.#prefix + prefix, MaxKeys: this.#options.pageSize };
    const StartAfter = skips ? this.#prefix + start : undefined;
    const refuse = (reason: string): StoreError =>
      new StoreError({ code: "store/failed", operation: "list", name: `s3://${this.#bucket}/${query.Prefix}`, reason });
    let previous = "";
    for await (const { page, hasMore, isStuck } of this.#pages(prefix, { ...query, StartAfter }, signal)) {
      if (hasMore && folder !== prefix) {
        // SeaweedFS skips objects after the first page unless the prefix is a whole folder.
        for await (const object of this.list(folder, signal, after)) if (object.name.startsWith(prefix)) yield object;
        return;
      }
      if (isStuck)
        throw refuse(
          "the server truncated the listing and gave no new continuation token; it must support ListObjectsV2",
        );
      for (const { name: key, bytes } of inOrder(page)) {
        // Consoles and some servers represent folders as objects.
        if (key.endsWith("/") || key === previous) continue;
        if (areOutOfOrder(previous, key))
          throw refuse(
            "the server does not list objects in the order of their names; copy the archive to a directory or to a general purpose bucket",
          );
        previous = key;
        const name = key.slice(this.#prefix.length);
        if (name > after) yield { name, bytes };
      }
      page.release();
    }
  }

  /** Many callers need only the first page. From the second on, the next one is requested while a page is being used. */
  async *#pages(prefix: string, first: ListObjectsV2Request, signal: AbortSignal | undefined) {
    const ended = new AbortController();
    const either = AbortSignal.any([ended.signal, ...(signal ? [signal] : [])]);
    const fetchPage = async (query: ListObjectsV2Request) => {
      const result = await this.#send("list", prefix, (s3, options) => listPage(s3, { ...query }, options), either);
      const { page, next, hasMore } = result;
      return { page, next, hasMore, isStuck: hasMore && (!next || next === query.ContinuationToken) };
    };
    try {
      let current = await fetchPage(first);
      for (let isFirst = true; current.hasMore && !current.isStuck; isFirst = false) {
        const query = { ...first, StartAfter: undefined, ContinuationToken: current.next };
        const ahead = isFirst ? undefined : fetchPage(query);
        ahead?.catch(() => {}); // A failure is reported below, unless the caller stops before that page.
        await setImmediate(); // This sends the request.
        yield current;
        current = await (ahead ?? fetchPage(query));
      }
      yield current;
    } finally {
      ended.abort();
    }
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    // Google's service answers 404 for a missing object, where S3 answers 204.
    const request: Request<unknown> = (s3, options) =>
      s3.deleteObject(this.#bucketAndKey(name), options).catch(async (error: SdkError) => {
        if (error.name === "NoSuchKey") return;
        // A 404 without a code may also come from a server that is not S3.
        if (error.name !== "NotFound" || (await this.has(name, signal).catch(() => true))) throw error;
      });
    await this.#send("delete", name, request, signal);
  }

  close(): void {
    this.#clients.close();
  }

  get #encryption(): Pick<PutObjectRequest, "ServerSideEncryption" | "SSEKMSKeyId"> {
    return { ServerSideEncryption: this.#options.serverSideEncryption, SSEKMSKeyId: this.#options.kmsKeyId };
  }

  #bucketAndKey(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name };
  }

  async #send<T>(operation: Operation, name: string, request: Request<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    let s3 = await untilAborted(this.#clients.current(), signal);
    const options = signal === undefined ? {} : { abortSignal: signal };
    const attempt = (): Promise<T> =>
      request(s3, options).catch(async (error: SdkError) => {
        if (!mayBeCredentials(error) || !(await this.#clients.renew(s3))) throw error;
        s3 = await this.#clients.current();
        return request(s3, options);
      });
    // The uploader repeats its own writes, and reports their failures meanwhile.
    const sending =
      operation === "write" ? attempt() : (this.#throttling?.retryWhileThrottled(attempt, signal) ?? attempt());
    try {
      return await untilAborted(sending, signal);
    } catch (error) {
      throw await this.#failure(operation, name, { error, s3 }, signal);
    }
  }

  async #failure(
    operation: Operation,
    name: string,
    { error, s3 }: { error: unknown; s3?: S3 },
    signal?: AbortSignal,
  ): Promise<unknown> {
    if (signal?.aborted === true) return signal.reason;
    if (operation === "read" && (error as Error).name === "NoSuchKey") {
      return new StoreError({ code: "store/not-found", name });
    }
    const url = `s3://${this.#bucket}/${this.#prefix}${name}`;
    const secrets = async () => (s3 === undefined ? [] : secretsOf(s3));
    const reason = await untilAborted(describeS3Failure(error, secrets), signal);
    const isLasting = operation === "read" && refusesObject(error as SdkError);
    return new StoreError({ code: "store/failed", operation, name: url, reason, ...(isLasting && { isLasting }) });
  }
}

/** A bucket with Object Lock requires a checksum of each upload, and every server knows this one. */
const md5Of = async (bytes: Uint8Array): Promise<string> => (await digestOf("md5", bytes)).toString("base64");

/** Cuts a stream into parts. They share one buffer: a part is valid until the next is requested. */
async function* partsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<{ bytes: Uint8Array; isLast: boolean }> {
  const part = Buffer.allocUnsafe(partBytes);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      if (filled === partBytes) {
        yield { bytes: part, isLast: false };
        filled = 0;
      }
      const piece = chunk.subarray(at, at + partBytes - filled);
      part.set(piece, filled);
      filled += piece.length;
      at += piece.length;
    }
  }
  yield { bytes: part.subarray(0, filled), isLast: true };
}
