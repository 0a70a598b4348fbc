import type { SpanContext } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import type { RequestOwner } from "@quorate/core/contract";
import { startChildSpan } from "@quorate/core/tracing";
import { usageMessageOf } from "@quorate/datadir/internal";
import { MvccError, type UsageQuery } from "@quorate/mvcc";
import { type DiskUsageRequest, DiskUsageResponse } from "@quorate/proto";

type Core = CoreView<"state" | "live" | "requests" | "headers">;

/** The limit on concurrent calls. Each scan takes a few megabytes of memory. */
const callsMax = 4;
const maxima = { depth: 16, limit: 1000, largestKeys: 1000 } as const;
const limitDefault = 20;

/**
 * Serves `DiskUsage`, which scans the store for the space that each key prefix uses. A call has at most a hundred small
 * progress responses before its report, so they are sent without backpressure, and a client that does not read cannot
 * prolong the scan.
 */
export class DiskUsageCalls implements RequestOwner {
  readonly #core: Core;
  readonly #scans = new Map<number, AbortController>();

  constructor(core: Core) {
    this.#core = core;
  }

  /** Starts a call. `serial` identifies the request at this member. */
  open(serial: number, request: DiskUsageRequest, trace?: SpanContext): void {
    const { requests } = this.#core;
    const { prefix, depth, limit, largestKeys } = request;
    const excess = (["depth", "limit", "largestKeys"] as const).find((name) => request[name] > maxima[name]);
    if (excess !== undefined) {
      requests.fail(serial, {
        code: "server/bad-usage-request",
        reason: `${excess} must be at most ${maxima[excess]}`,
      });
    } else if (this.#scans.size >= callsMax) {
      requests.fail(serial, { code: "server/too-many-requests" });
    } else {
      // The request's bytes may be a view of the socket's buffer.
      const query = { prefix: new Uint8Array(prefix), depth: depth || 1, limit: limit || limitDefault, largestKeys };
      void this.#serve(serial, query, trace);
    }
  }

  cancel(serial: number): void {
    this.#scans.get(serial)?.abort();
  }

  stop(): void {
    for (const scan of this.#scans.values()) scan.abort();
  }

  async #serve(serial: number, query: UsageQuery, trace: SpanContext | undefined): Promise<void> {
    const { state, requests, headers, ports } = this.#core;
    const scan = new AbortController();
    const { signal } = scan;
    this.#scans.set(serial, scan);
    requests.register(serial, this);
    const send = (response: Partial<DiskUsageResponse>): void => {
      const isLast = response.report !== undefined;
      if (!signal.aborted)
        requests.respondStreamMessage(serial, [headers.current(), DiskUsageResponse.encode(response)], { isLast });
    };
    let sentPercent = -1;
    const onProgress = (fraction: number): void => {
      const percent = Math.min(99, Math.floor(100 * fraction));
      if (percent > sentPercent) send({ percent });
      sentPercent = percent;
    };
    try {
      onProgress(0);
      const span = startChildSpan(ports.tracer, "core.disk-usage", trace);
      const report = await state.mvcc.usage(query, { signal, onProgress }).finally(() => span?.end());
      const sizes = { databaseBytes: state.mvcc.chargedBytes(), quotaBytes: this.#core.live.quotaBytes ?? 0 };
      send({ percent: 100, report: usageMessageOf(report, sizes) });
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof MvccError) requests.fail(serial, error.fault);
      else ports.fatal(error as Error);
    } finally {
      this.#scans.delete(serial);
    }
  }
}
