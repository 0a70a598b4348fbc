import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import type { ListObjectsV2Request, S3 } from "@aws-sdk/client-s3";
import { digestOf } from "./digest.js";
import { addressedToProxy, type SignedRequest, s3Agents } from "./s3-agents.js";
import { ListingPage } from "./s3-listing.js";

/** Options that are not set come from the AWS SDK's environment variables and configuration files. */
export type S3Options = Readonly<{
  endpoint?: string | undefined;
  /** Default: the SDK's, or else us-east-1. */
  region?: string | undefined;
  /** Puts the bucket into the path, not the host name. Default: true with a custom endpoint. */
  usesPathStyle?: boolean | undefined;
  credentials?: Readonly<{ accessKeyId: string; secretAccessKey: string }> | undefined;
  /** Asks the server to encrypt each object, with a key of S3 or of KMS. Default: the bucket decides. */
  serverSideEncryption?: "AES256" | "aws:kms" | undefined;
  /** The ID, alias or ARN of the key for `aws:kms`. Default: the account's key for S3. */
  kmsKeyId?: string | undefined;
  /** An attempt fails after this long without progress. Default 30 s. */
  idleTimeoutMs?: number | undefined;
  /** Objects per listing request. Default 1000. */
  pageSize?: number | undefined;
}>;

export const idleTimeoutDefaultMs = 30_000;
const connectTimeoutMs = 5000;
/** A server that keeps refusing must not flood the source of the credentials. */
const renewEveryMs = 1000;

/** The SDK passes this on to its credential sources, which otherwise read each file once in the life of the process. */
const readsFilesAgain = { ignoreCache: true };

/** The listing page that each query has received. Its objects bypass the SDK's slower parser. */
const pages = new WeakMap<object, ListingPage>();

type Agents = ReturnType<typeof s3Agents>;

/** The SDK's client of one store. A client keeps the keys that it has read from a file, so new keys need a new one. */
export class S3Clients {
  readonly #options: S3Options;
  #agents: Agents | undefined;
  #client: Promise<S3> | undefined;
  #renewal: Promise<void> | undefined;
  #renewedMs = Number.NEGATIVE_INFINITY;

  constructor(options: S3Options) {
    this.#options = options;
  }

  /** @throws StoreError if `AWS_CA_BUNDLE` cannot be read. The next call tries again. */
  async current(): Promise<S3> {
    this.#agents ??= s3Agents(connectTimeoutMs);
    this.#client ??= connect(this.#options, this.#agents);
    return this.#client.catch((error: unknown) => {
      this.#client = undefined;
      throw error;
    });
  }

  /**
   * Reads the credentials again after a refusal. The old ones stay unless there are others.
   * @returns whether there is a client with other credentials than `refused`.
   */
  async renew(refused: S3): Promise<boolean> {
    if (this.#renewal === undefined && performance.now() - this.#renewedMs >= renewEveryMs) {
      this.#renewal = this.#replace(refused).finally(() => {
        this.#renewal = undefined;
        this.#renewedMs = performance.now();
      });
    }
    await this.#renewal;
    return this.#client !== undefined && (await this.#client) !== refused;
  }

  close(): void {
    this.#agents?.httpAgent.destroy();
    this.#agents?.httpsAgent.destroy();
    this.#agents = undefined;
    this.#client = undefined;
  }

  async #replace(refused: S3): Promise<void> {
    const [agents, client] = [this.#agents, this.#client];
    if (agents === undefined || (await client) !== refused) return;
    // The clients share their connections, so requests in progress are not affected.
    const fresh = await connect(this.#options, agents);
    const [before, now] = await Promise.all([secretsOf(refused), secretsOf(fresh)]);
    if (now.length > 0 && now.join() !== before.join() && client === this.#client)
      this.#client = Promise.resolve(fresh);
  }
}

/** The parts of a client's credentials; none if it has no credentials. */
export async function secretsOf(s3: S3): Promise<readonly (string | undefined)[]> {
  const found = await s3.config.credentials().catch(() => undefined);
  return found === undefined ? [] : [found.accessKeyId, found.secretAccessKey, found.sessionToken];
}

async function connect(options: S3Options, agents: Agents): Promise<S3> {
  const { S3 } = await import("@aws-sdk/client-s3");
  const { endpoint, credentials = credentialsOfVariables(), idleTimeoutMs = idleTimeoutDefaultMs } = options;
  const noop = (): void => {};
  const logger = { debug: noop, info: noop, warn: noop, error: noop };
  // The SDK does not know this variable of the AWS CLI.
  const profile = process.env.AWS_PROFILE ? "" : process.env.AWS_DEFAULT_PROFILE;
  const common = { logger, ...(profile ? { profile } : {}) };
  // This client serves only to read the endpoint and region from the SDK's own settings.
  const configured = new S3(common).config;
  const isCustom = (endpoint ?? (await configured.serviceConfiguredEndpoint?.())) !== undefined;
  const s3 = new S3({
    ...common,
    ...readsFilesAgain,
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(credentials === undefined ? {} : { credentials: { ...credentials } }),
    region:
      options.region ??
      (process.env.AWS_REGION ||
        process.env.AWS_DEFAULT_REGION ||
        (await configured.region().catch(() => "us-east-1"))),
    followRegionRedirects: true,
    cacheMiddleware: true,
    forcePathStyle: options.usesPathStyle ?? isCustom,
    // Many other servers reject the SDK's newer checksums. Requests are signed with a SHA-256 of their body.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: {
      connectionTimeout: connectTimeoutMs,
      socketTimeout: idleTimeoutMs,
      ...agents,
    },
  });
  // The signer would hash a part on the calling thread, for tens of milliseconds. It takes this header instead.
  s3.middlewareStack.add(
    (next) => async (call) => {
      const { body, headers } = call.request as { body?: unknown; headers: Record<string, string> };
      if (body instanceof Uint8Array)
        headers["x-amz-content-sha256"] = (await digestOf("sha256", body)).toString("hex");
      return next(call);
    },
    { step: "build" },
  );
  s3.middlewareStack.add(
    (next, { commandName }) =>
      async (call) => {
        const result = await next({ ...call, request: addressedToProxy(call.request as SignedRequest) });
        const { statusCode, body } = result.response as { statusCode: number; body: IncomingMessage };
        // MinIO closes the connection of an upload that it refuses, without saying so. The next request on it would fail.
        if (statusCode >= 400 && (call.request as { method: string }).method === "PUT") {
          const { socket } = body;
          body.once("end", () => socket?.destroy());
        }
        if (statusCode === 200 && commandName === "ListObjectsV2Command") {
          const page = new ListingPage(Buffer.concat(await body.toArray()));
          pages.set(call.input, page);
          Object.assign(result.response as object, { body: Readable.from([page.rest]) });
        }
        return result;
      },
    { step: "deserialize", priority: "low" },
  );
  return s3;
}

/** Requests one page of a listing. @returns also the token of the next one. */
export async function listPage(s3: S3, query: ListObjectsV2Request, options: { abortSignal?: AbortSignal }) {
  const { IsTruncated, NextContinuationToken: next } = await s3.listObjectsV2(query, options);
  return { page: pages.get(query) as ListingPage, next, hasMore: IsTruncated ?? Boolean(next) };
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
