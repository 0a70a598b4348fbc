import { Server, ServerCredentials } from "@grpc/grpc-js";
import { type ExportedSpan, readSpans } from "./otlp-reader.js";

const bytes = (value: Buffer): Buffer => value;

/** Takes spans and metrics by OTLP over gRPC and keeps them. */
export class SpanCollector implements Disposable {
  readonly spans: ExportedSpan[] = [];
  /** Requests with metrics, as they came. */
  readonly metrics: Buffer[] = [];
  readonly #server = new Server();
  #port = 0;
  #told: () => void = () => {};

  static async start(): Promise<SpanCollector> {
    const collector = new SpanCollector();
    await collector.#listen();
    return collector;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Waits until the spans are complete, or for so long that they will not be. What is missing is for the test to say. */
  async waitFor(isComplete: (spans: readonly ExportedSpan[]) => boolean, withinMs = 60_000): Promise<void> {
    const until = performance.now() + withinMs;
    while (!isComplete(this.spans) && performance.now() < until) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, until - performance.now());
        this.#told = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  [Symbol.dispose](): void {
    this.#server.forceShutdown();
  }

  async #listen(): Promise<void> {
    this.#take("trace.v1.TraceService", (request) => this.spans.push(...readSpans(request)));
    this.#take("metrics.v1.MetricsService", (request) => this.metrics.push(request));
    this.#port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
  }

  #take(service: string, keep: (request: Buffer) => void): void {
    this.#server.addService(
      {
        export: {
          path: `/opentelemetry.proto.collector.${service}/Export`,
          requestStream: false,
          responseStream: false,
          requestSerialize: bytes,
          requestDeserialize: bytes,
          responseSerialize: bytes,
          responseDeserialize: bytes,
        },
      },
      {
        export: (call: { request: Buffer }, reply: (error: null, response: Buffer) => void) => {
          keep(call.request);
          reply(null, Buffer.alloc(0));
          this.#told();
        },
      },
    );
  }
}
