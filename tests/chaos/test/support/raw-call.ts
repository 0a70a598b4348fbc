import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { codecOf, services } from "@quorate/proto";

/** Every method of the API, by the name of its server span. */
export const methods = new Map(
  [...services.values()].flatMap((service) => service.methods.map((method) => [method.path.slice(1), method] as const)),
);

export type RawResult<Response> = Readonly<{ response: Response; error: string; trailers: Metadata }>;

/** Sends one request to any method. @param options `responses`: cancels a stream after so many. */
export function rawCall<Response>(
  url: string,
  name: string,
  request: object,
  options: { headers?: Record<string, string>; responses?: number | undefined } = {},
): Promise<RawResult<Response>> {
  const method = methods.get(name);
  if (method === undefined) throw new Error(`no method is called ${name}`);
  const client = new Client(new URL(url).host, credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
  const stream = client.makeBidiStreamRequest(
    method.path,
    (message: object) => Buffer.from(codecOf(method.request).encode(message)),
    (bytes) => codecOf(method.response).decode(bytes),
    Metadata.fromHttp2Headers(options.headers ?? {}),
    { deadline: Date.now() + 60_000 },
  );
  const responses: Response[] = [];
  stream.on("data", (response: Response) => responses.push(response) === options.responses && stream.cancel());
  stream.on("error", () => {}).end(request);
  return new Promise((resolve) =>
    stream.on("status", ({ code, details, metadata: trailers }) => {
      client.close();
      const error = code === 0 || responses.length === options.responses ? "" : details;
      setImmediate(() => resolve({ response: responses.at(-1) as Response, error, trailers }));
    }),
  );
}
