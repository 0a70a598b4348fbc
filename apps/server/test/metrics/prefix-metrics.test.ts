import type { Change, Committed, KeyRange, Mvcc } from "@quorate/mvcc";
import { createMetrics } from "@quorate/telemetry";
import { describe, expect, it } from "vitest";
import { PrefixMetrics } from "../../src/metrics/prefix-metrics.js";

const change = (kind: Change["kind"], key: string): Change =>
  ({ kind, keyLatin1: Buffer.from(key).toString("latin1"), record: new Uint8Array(10) }) as unknown as Change;
const commit = (...changes: Change[]): Committed => ({ revision: 2, changes }) as unknown as Committed;

describe("PrefixMetrics", () => {
  it("counts what is written below each prefix, in one or in several of them, and nothing else", async () => {
    const metrics = createMetrics({ grpcMethods: [] });
    const prefixes = new PrefixMetrics(["/a/", "/a/b/", "é"], metrics);
    prefixes.changed(commit(change("put", "/a/1"), change("put", "/a/b/1"), change("delete", "/a/1")));
    prefixes.changed(commit(change("put", "éa"), change("put", "/"), change("delete", "b")));
    const text = await metrics.expose({ withOwn: true });
    expect(text.split("\n").filter((line) => /^quorate_prefix_(puts|deletes|written)/.test(line))).toEqual([
      'quorate_prefix_deletes_total{prefix="/a/"} 1',
      'quorate_prefix_deletes_total{prefix="/a/b/"} 0',
      'quorate_prefix_deletes_total{prefix="é"} 0',
      'quorate_prefix_puts_total{prefix="/a/"} 2',
      'quorate_prefix_puts_total{prefix="/a/b/"} 1',
      'quorate_prefix_puts_total{prefix="é"} 1',
      'quorate_prefix_written_bytes_total{prefix="/a/"} 20',
      'quorate_prefix_written_bytes_total{prefix="/a/b/"} 10',
      'quorate_prefix_written_bytes_total{prefix="é"} 10',
    ]);
  });

  it("asks the store for the keys that begin with the prefix", async () => {
    const metrics = createMetrics({ grpcMethods: [] });
    const asked: KeyRange[] = [];
    const count = (range: KeyRange): number => asked.push(range);
    new PrefixMetrics(["/a/", "z"], metrics).collect({ count } as unknown as Mvcc);
    const bytes = new TextEncoder();
    const span = (start: string, end: string) => ({ kind: "span", start: Buffer.from(start), end: bytes.encode(end) });
    expect(asked).toEqual([span("/a/", "/a0"), span("z", "{")]);
    expect(await metrics.expose({ withOwn: true })).toContain('quorate_prefix_keys{prefix="z"} 2\n');
  });
});
