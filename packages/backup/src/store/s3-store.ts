import { createHash, subtle } from "node:crypto";
import type { Readable } from "node:stream";
import { setImmediate } from "node:timers/promises";
import type { CompletedPart, S3 } from "@aws-sdk/client-s3";
import { invalidArgument, withCode } from "@quorate/common";
import type { ObjectInfo, ObjectStore } from "./object-store.js";
import { addressedToProxy, type SignedRequest, s3Agents } from "./s3-agents.js";
import { describeS3Failure } from "./s3-failure.js";
import { StoreError } from "./store-error.js";
import { untilAborted } from "./until-aborted.js";

/** What is absent comes from the SDK's variables and configuration files. */
export type S3Options = Readonly<{
  endpoint?: string | undefined;
  /** Default: the SDK's, or else us-east-1. */
  region?: string | undefined;
  /** Puts the bucket into the path, not the host name. Default: true with a custom endpoint. */
  usesPathStyle?: boolean | undefined;
  credentials?: Readonly<{ accessKeyId: string; secretAccessKey: string }> | undefined;
  /** An attempt fails after this long without progress. Default 30 s. */
  idleTimeoutMs?: number | undefined;
  /** Objects per listing request. Default 1000. */
  pageSize?: number | undefined;
}>;

/** With S3's limit of 10,000 parts, an object can have 78 GiB. */
const partBytes = 8_388_608;
const hashedBytes = 1_048_576;
const connectTimeoutMs = 5000;
const idleTimeoutDefaultMs = 30_000;
const abortTimeoutMs = 5000;

type Operation = "write" | "read" | "list" | "delete";
type Request<T> = (s3: S3, options: { abortSignal?: AbortSignal }) => Promise<T>;

/** Stores objects under a prefix of an S3 bucket. */
export class S3Store implements ObjectStore {
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #options: S3Options;
  #client: Promise<S3> | undefined;

  constructor(location: { bucket: string; prefix: string }, options: S3Options) {
    this.#bucket = location.bucket;
    this.#prefix = location.prefix;
    this.#options = options;
  }

  async put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void> {
    if (typeof body !== "object") invalidArgument("body", "a Uint8Array or an async iterable", body);
    const place = this.#place(name);
    const send = <T>(request: Request<T>): Promise<T> => this.#send("write", name, request, signal);
    const putWhole = async (Body: Uint8Array) => {
      const object = { ...place, Body, ContentMD5: await md5Of(Body) };
      return send((s3, options) => s3.putObject(object, options));
    };
    if (body instanceof Uint8Array) return void (await putWhole(body));
    let UploadId: string | undefined;
    const Parts: CompletedPart[] = [];
    try {
      for await (const { bytes: Body, isLast } of partsOf(body)) {
        if (isLast && UploadId === undefined) return void (await putWhole(Body));
        UploadId ??= (await send((s3, options) => s3.createMultipartUpload(place, options))).UploadId;
        const PartNumber = Parts.length + 1;
        const part = { ...place, UploadId, PartNumber, Body, ContentMD5: await md5Of(Body) };
        const { ETag } = await send((s3, options) => s3.uploadPart(part, options));
        Parts.push({ ETag, PartNumber });
      }
      const upload = { ...place, UploadId, MultipartUpload: { Parts } };
      await send((s3, options) => s3.completeMultipartUpload(upload, options));
    } catch (error) {
      if (UploadId === undefined) throw error;
      const abort: Request<unknown> = (s3, options) => s3.abortMultipartUpload({ ...place, UploadId }, options);
      // If this fails too, the parts stay until a lifecycle rule of the bucket removes them.
      const aborting = this.#send("write", name, abort, AbortSignal.timeout(abortTimeoutMs)).catch(() => {});
      await untilAborted(aborting, signal);
      throw error;
    }
  }

  async create(name: string, Body: Uint8Array, signal?: AbortSignal): Promise<boolean> {
    if (!(Body instanceof Uint8Array)) invalidArgument("body", "a Uint8Array", Body);
    const object = { ...this.#place(name), Body, ContentMD5: await md5Of(Body), IfNoneMatch: "*" };
    const request: Request<boolean> = (s3, options) =>
      s3.putObject(object, options).then(
        () => true,
        // After a retry, the object that exists may be that of an earlier attempt.
        (error: { $metadata?: { httpStatusCode?: number; attempts?: number } }) =>
          error.$metadata?.httpStatusCode === 412 && error.$metadata.attempts === 1 ? false : Promise.reject(error),
      );
    return this.#send("write", name, request, signal);
  }

  async *get(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    const { Body } = await this.#send("read", name, (s3, options) => s3.getObject(this.#place(name), options), signal);
    const stream = Body as Readable;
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
      throw await this.#failure("read", name, error, signal);
    } finally {
      stream.destroy();
    }
  }

  async has(name: string, signal?: AbortSignal): Promise<boolean> {
    const head: Request<number | undefined> = (s3, options) =>
      s3.headObject(this.#place(name), options).then(
        () => 200,
        (error: { $metadata?: { httpStatusCode?: number } }) =>
          error.$metadata?.httpStatusCode ?? Promise.reject(error),
      );
    if ((await this.#send("read", name, head, signal)) === 200) return true;
    // The response to HEAD has no body. A listing tells a missing object from a missing bucket or a refusal.
    for await (const found of this.list(name, signal)) if (found.name === name) return true;
    return false;
  }

  async *list(prefix: string, signal?: AbortSignal): AsyncGenerator<ObjectInfo> {
    const query = { Bucket: this.#bucket, Prefix: this.#prefix + prefix, MaxKeys: this.#options.pageSize };
    const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
    let ContinuationToken: string | undefined;
    do {
      const request = { ...query, ContinuationToken };
      const page = await this.#send("list", prefix, (s3, options) => s3.listObjectsV2(request, options), signal);
      if (page.IsTruncated === true && folder !== prefix) {
        // SeaweedFS skips objects after the first page unless the prefix is a whole folder.
        for await (const object of this.list(folder, signal)) if (object.name.startsWith(prefix)) yield object;
        return;
      }
      const next = page.NextContinuationToken;
      if (page.IsTruncated === true && (!next || next === ContinuationToken)) {
        const name = `s3://${this.#bucket}/${query.Prefix}`;
        const reason =
          "the server truncated the listing and gave no new continuation token; it must support ListObjectsV2";
        throw new StoreError({ code: "store/failed", operation: "list", name, reason });
      }
      for (const { Key = "", Size = 0 } of page.Contents ?? []) {
        // Consoles and some servers represent folders as objects.
        if (!Key.endsWith("/")) yield { name: Key.slice(this.#prefix.length), bytes: Size };
      }
      ContinuationToken = page.IsTruncated === true ? next : undefined;
    } while (ContinuationToken !== undefined);
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    await this.#send("delete", name, (s3, options) => s3.deleteObject(this.#place(name), options), signal);
  }

  close(): void {
    this.#client?.then((s3) => s3.destroy()).catch(() => {}); // the request that loaded it has reported a failure
    this.#client = undefined;
  }

  #place(name: string): { Bucket: string; Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name };
  }

  async #send<T>(operation: Operation, name: string, request: Request<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    this.#client ??= connect(this.#options);
    const s3 = await this.#client.catch((error: unknown) => {
      this.#client = undefined; // a file that is missing now may be there at the next attempt
      throw error;
    });
    try {
      return await untilAborted(request(s3, signal === undefined ? {} : { abortSignal: signal }), signal);
    } catch (error) {
      throw await this.#failure(operation, name, error, signal);
    }
  }

  async #failure(operation: Operation, name: string, error: unknown, signal?: AbortSignal): Promise<unknown> {
    if (signal?.aborted === true) return signal.reason;
    if (operation === "read" && (error as Error).name === "NoSuchKey") {
      return new StoreError({ code: "store/not-found", name });
    }
    const url = `s3://${this.#bucket}/${this.#prefix}${name}`;
    const secrets = async (): Promise<readonly (string | undefined)[]> => {
      const found = await (await this.#client)?.config.credentials();
      return [found?.accessKeyId, found?.secretAccessKey, found?.sessionToken];
    };
    const reason = await untilAborted(describeS3Failure(error, secrets), signal);
    return new StoreError({ code: "store/failed", operation, name: url, reason });
  }
}

async function connect(options: S3Options): Promise<S3> {
  const { S3 } = await import("@aws-sdk/client-s3");
  const { endpoint, credentials = credentialsOfVariables(), idleTimeoutMs = idleTimeoutDefaultMs } = options;
  const quiet = (): void => {};
  const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet };
  // The SDK does not know this variable of the AWS CLI.
  const profile = process.env.AWS_PROFILE ? "" : process.env.AWS_DEFAULT_PROFILE;
  const common = { logger, ...(profile ? { profile } : {}) };
  const configured = new S3(common).config;
  const isCustom = (endpoint ?? (await configured.serviceConfiguredEndpoint?.())) !== undefined;
  const s3 = new S3({
    ...common,
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(credentials === undefined ? {} : { credentials: { ...credentials } }),
    region:
      options.region ??
      (process.env.AWS_REGION ||
        process.env.AWS_DEFAULT_REGION ||
        (await configured.region().catch(() => "us-east-1"))),
    followRegionRedirects: true,
    forcePathStyle: options.usesPathStyle ?? isCustom,
    // Many other servers reject the SDK's newer checksums. Requests are signed with a SHA-256 of their body.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: {
      connectionTimeout: connectTimeoutMs,
      socketTimeout: idleTimeoutMs,
      ...s3Agents(connectTimeoutMs),
    },
  });
  // The signer would hash a part on the calling thread, for tens of milliseconds. It takes this header instead.
  s3.middlewareStack.add(
    (next) => async (call) => {
      const { body, headers } = call.request as { body?: unknown; headers: Record<string, string> };
      if (body instanceof Uint8Array) {
        const digest = await subtle.digest("SHA-256", body as Uint8Array<ArrayBuffer>);
        headers["x-amz-content-sha256"] = Buffer.from(digest).toString("hex");
      }
      return next(call);
    },
    { step: "build" },
  );
  s3.middlewareStack.add(
    (next) => (call) => next({ ...call, request: addressedToProxy(call.request as SignedRequest) }),
    { step: "deserialize", priority: "low" },
  );
  return s3;
}

/** As in the AWS CLI, keys in variables win over those of a profile. The SDK would prefer the profile. */
function credentialsOfVariables(): S3Options["credentials"] {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = process.env;
  return accessKeyId && secretAccessKey
    ? { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) }
    : undefined;
}

/** A bucket with Object Lock requires a checksum of each upload, and every server knows this one. */
async function md5Of(bytes: Uint8Array): Promise<string> {
  const hash = createHash("md5");
  for (let at = 0; at < bytes.length; at += hashedBytes) {
    if (at > 0) await setImmediate();
    hash.update(bytes.subarray(at, at + hashedBytes));
  }
  return hash.digest("base64");
}

/** Cuts a stream into parts. They share one buffer: a part is valid until the next is requested. */
async function* partsOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<{ bytes: Uint8Array; isLast: boolean }> {
  const part = Buffer.allocUnsafe(partBytes);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; ) {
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
