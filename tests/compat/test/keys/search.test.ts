// Searches for a violation of the rule of `dump` and `load`: every key and value comes back byte for byte, as it was at
// one revision, or the command fails and says what it has written. `ls` shows the same revision. The servers are
// Quorate and etcd ($PEER_ETCD), and the user who lists and dumps may read only some prefixes.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { rpcs } from "@quorate/client";
import { ClosedPipe } from "@quorate/ctl";
import { TxnRequest } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { isInstalled } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { argumentOf, SecureStore, type Surroundings } from "./secure-store.js";

const seed = Number(process.env.SEED ?? 1);
const isQuick = process.env.QUORATE_TESTS === "quick";
const cases = isQuick ? 7 : 42;
const etcd = process.env.PEER_ETCD ?? "etcd";
const lowLimits = ["--max-txn-ops=5", "--max-request-bytes=20000"];
const servers = [
  { name: "Quorate", binary: undefined, flags: [], valueBytesMax: 1_500_000 },
  { name: "Quorate with low limits", binary: undefined, flags: lowLimits, valueBytesMax: 15_000 },
  { name: "etcd", binary: etcd, flags: [], valueBytesMax: 1_500_000 },
  { name: "etcd with low limits", binary: etcd, flags: lowLimits, valueBytesMax: 15_000 },
  // A quick run has each program and each set of limits once.
].filter(({ binary, flags }) => !isQuick || (binary === undefined) === (flags.length === 0));

// Keys and values are strings with one character for each byte.
const readable = ["app/", "\0", "\xff\xff"];
/** Among them are a byte order mark, a surrogate in UTF-8's pattern, an overlong zero, U+2028 and U+FFFD. */
const awkward = [
  ...["\0", "\xff", "/", "//", "\xef\xbb\xbf", "\xed\xa0\x80", "\xc0\x80", "\xe2\x80\xa8", "\xef\xbf\xbd", "\xc3"],
  ...["\r\n", "\n", "\x1a", '"', "\\", "}\n", " ", "\xf0\x9f\x98\x80", "a", "b"],
];
const dumpFaults = ["none", "writes", "compaction", "broken stream", "no stream", "closed pipe", "full disk"] as const;
const loadFaults = ["none", "refused request", "lost response", "signal", "duplicate", "lone surrogate"] as const;
const bytesOf = (text: string): Buffer => Buffer.from(text, "latin1");
const failed = (status: number, message: string) => ({ status, message, wasSent: true });

/** Decodes a line as another program would. */
function pairOf(line: string): [key: string, value: string] {
  const record = JSON.parse(line);
  const field = (name: string) =>
    (name in record ? Buffer.from(record[name]) : Buffer.from(record[`${name}_base64`], "base64")).toString("latin1");
  return [field("key"), field("value")];
}

/** Compares without printing megabytes. */
function expectSame(actual: ReadonlyMap<string, string>, expected: ReadonlyMap<string, string>): void {
  const keys = new Set([...actual.keys(), ...expected.keys()]);
  expect([...keys].filter((key) => actual.get(key) !== expected.get(key))).toEqual([]);
}

/** Random keys under a prefix, which are listed, dumped and loaded again. */
class Case {
  readonly #store: SecureStore;
  readonly #random: DataGenerator;
  readonly #prefix: string;
  readonly #user: "root" | "reader";
  readonly #pairs = new Map<string, string>();
  readonly #leased = new Set<string>();
  #revision = 0n;

  constructor(store: SecureStore, random: DataGenerator) {
    this.#store = store;
    this.#random = random;
    this.#prefix = random.pick(["", ...readable]);
    this.#user = this.#prefix === "" ? "root" : "reader";
  }

  async fill(valueBytesMax: number, hasLargest: boolean): Promise<void> {
    const [random, { client }] = [this.#random, this.#store];
    const text = (parts: number) => Array.from({ length: random.int(0, parts) }, () => random.pick(awkward)).join("");
    await this.#store.clear();
    const { ID: lease } = await client.call(rpcs.leaseGrant, { TTL: 3600n });
    for (let left = random.pick([20, 40, 300]); left > 0; left--) {
      const name = random.chance(0.9) ? text(4) : random.key({ bytesMax: 300 }).toString("latin1");
      const value = random.chance(0.7) ? text(3) : random.value({ bytesMax: 5000 }).toString("latin1");
      if (this.#prefix + name !== "") this.#pairs.set(this.#prefix + name, value);
    }
    if (hasLargest) {
      this.#pairs.set(`${this.#prefix}binary`, random.bytes(valueBytesMax).toString("latin1"));
      this.#pairs.set(`${this.#prefix}escaped`, random.token(valueBytesMax).replace(/[a-z]/g, "\x01"));
    }
    for (const key of this.#pairs.keys()) if (key.length < 5 && random.chance(0.1)) this.#leased.add(key);
    const neighbors = this.#prefix === "" ? [] : ["app", "app0", "\x01", "\xff\xfe"].map((key) => [key, "x"] as const);
    const puts = [...this.#pairs, ...neighbors].map(([key, value]) =>
      client.call(rpcs.put, { key: bytesOf(key), value: bytesOf(value), lease: this.#leased.has(key) ? lease : 0n }),
    );
    for (const { header } of await Promise.all(puts))
      if (header !== undefined && header.revision > this.#revision) this.#revision = header.revision;
  }

  async checkList(): Promise<void> {
    const expected = new Map<string, number | undefined>();
    for (const key of [...this.#pairs.keys()].sort()) {
      const end = key.indexOf("/", this.#prefix.length + 1);
      if (end < 0) expected.set(key, undefined);
      else expected.set(key.slice(0, end + 1), (expected.get(key.slice(0, end + 1)) ?? 0) + 1);
    }
    const words = ["ls", argumentOf(this.#prefix), "-w", "json", `--rev=${this.#revision}`];
    const { code, stdout, stderr } = await this.#store.run(words, { user: this.#user });
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    const entries = linesOf(stdout).map((line) => JSON.parse(line));
    expect(entries.map(({ key, folder, keys }) => [atob(key ?? folder), keys])).toEqual([...expected]);
  }

  /** @returns the lines of the dump, if it has succeeded. */
  async checkDump(fault: (typeof dumpFaults)[number]): Promise<string[] | undefined> {
    const surroundings = { user: this.#user, ...this.#disturbDump(fault) };
    const { code, stdout, stderr } = await this.#store.run(["dump", argumentOf(this.#prefix)], surroundings);
    const expected = new Map([...this.#pairs].filter(([key]) => !this.#leased.has(key)));
    const lines = linesOf(stdout);
    const exitCode = { compaction: 1, "closed pipe": 141, "full disk": 1 }[fault as string] ?? 0;
    expect(code, stderr).toBe(exitCode);
    if (code === 0) {
      expect(lines).toHaveLength(expected.size);
      expectSame(new Map(lines.map(pairOf)), expected);
      const leased = this.#leased.size === 0 ? "\\." : `, and left out ${this.#leased.size} leased`;
      expect(stderr).toMatch(new RegExp(`^Dumped ${expected.size} keys at revision ${this.#revision}${leased}`));
      return lines;
    }
    const [, written] = new RegExp(`revision ${this.#revision} is incomplete after (\\d+) key`).exec(stderr) ?? [];
    expect(Number(written), stderr).toBeLessThanOrEqual(lines.length);
    for (const [key, value] of lines.slice(0, -1).map(pairOf)) expect(value === expected.get(key)).toBe(true);
    if (fault === "compaction" && stdout.length > 0) expect((await this.#load(stdout)).stderr).toContain("cut off");
    return undefined;
  }

  #disturbDump(fault: (typeof dumpFaults)[number]): Surroundings {
    const bytes = this.#random.int(0, 200);
    if (fault === "closed pipe") return { output: { bytes, error: new ClosedPipe("closed") } };
    if (fault === "full disk") return { output: { bytes, error: new Error("no space left on device") } };
    const change = async (): Promise<void> => {
      const revision = await this.#store.clear();
      if (fault === "compaction") await this.#store.client.call(rpcs.compact, { revision });
    };
    const hasStream = fault !== "no stream" && fault !== "compaction";
    let requests = 0;
    return {
      network: (real) => ({
        async unary(path, message, settings) {
          const outcome = await real.unary(path, message, settings);
          // The first read fixes the revision, and without a stream the second one is the first page.
          if (path.includes(".KV/") && ++requests === (hasStream ? 1 : 2) && fault !== "none") await change();
          return outcome;
        },
        serverStream(path, message, settings, handlers) {
          if (!hasStream) return real.serverStream(`${path}Missing`, message, settings, handlers);
          if (fault !== "broken stream") return real.serverStream(path, message, settings, handlers);
          let messages = 0;
          return real.serverStream(path, message, settings, {
            onMessage: (chunk) => void (messages++ === 0 && handlers.onMessage(chunk)),
            onEnd: () => handlers.onEnd(failed(14, "the connection was reset")),
          });
        },
      }),
    };
  }

  async checkLoad(dumped: readonly string[], fault: (typeof loadFaults)[number]): Promise<void> {
    const random = this.#random;
    const lines = random.chance(0.5) ? [...dumped] : dumped.toSorted(() => random.int(-1, 1));
    const newPrefix = random.pick([this.#prefix, "copy/", "\xff"]);
    const renamed = lines
      .map(pairOf)
      .map(([key, value]) => [newPrefix + key.slice(this.#prefix.length), value] as const);
    const badLine = random.int(2, lines.length + 1);
    if (fault === "duplicate") lines.splice(badLine - 1, 0, random.pick(lines.slice(0, badLine - 1)));
    if (fault === "lone surrogate") lines.splice(badLine - 1, 0, '{"key":"a","value":"\\ud800"}');
    const text =
      random.pick(["", "\ufeff"]) + lines.join(random.pick(["\n", "\r\n", "\r"])) + random.pick(["", "\n\n"]);
    const file = Buffer.from(text, random.pick(["utf8", "utf8", "utf16le"] as const));
    await this.#store.clear();
    const words = [`--prefix=${argumentOf(this.#prefix)}`, `--dest-prefix=${argumentOf(newPrefix)}`];
    const { code, stderr } = await this.#load(file, words, this.#disturbLoad(fault));
    const stored = await this.#store.contents();
    if (fault === "duplicate" || fault === "lone surrogate") {
      expect([code, stored.size]).toEqual([3, 0]);
      expect(stderr).toMatch(new RegExp(`, line ${badLine}: .*; nothing was written`));
    } else if (code === 0) expectSame(stored, new Map(renamed));
    else {
      expect(code, stderr).toBe({ "refused request": 1, signal: 5 }[fault as string]);
      const { sure, possible } = linesWritten(stderr);
      const allowed = new Map(renamed.slice(0, possible));
      expect(renamed.slice(0, sure).filter(([key]) => !stored.has(key)).length, stderr).toBe(0);
      expect([...stored].filter(([key, value]) => allowed.get(key) !== value).length, stderr).toBe(0);
    }
  }

  #disturbLoad(fault: (typeof loadFaults)[number]): Surroundings {
    let left = this.#random.int(1, 3);
    return {
      network: (real, interrupt) => ({
        async unary(path, message, settings) {
          const now = path.includes(".KV/") && --left === 0 ? fault : "none";
          if (now === "refused request") return { kind: "failed", failure: failed(7, "etcdserver: permission denied") };
          if (now === "signal") interrupt();
          const outcome = await real.unary(path, message, settings);
          if (now !== "lost response") return outcome;
          return { kind: "failed", failure: failed(14, "etcdserver: request timed out") };
        },
      }),
    };
  }

  #load(file: Buffer, words: readonly string[] = [], surroundings: Surroundings = {}) {
    const path = `${this.#store.directory}/dump.jsonl`;
    writeFileSync(path, file);
    return this.#store.run(["load", path, ...words], surroundings);
  }
}

function linesOf(output: Buffer): string[] {
  return output.toString().match(/[^\n]+/g) ?? [];
}

/** The number of lines at the start of the file that a failed load calls written, and that it may have written. */
function linesWritten(message: string): { sure: number; possible: number } {
  if (message.includes("nothing was written")) return { sure: 0, possible: 0 };
  const [, upTo, before, after] = /up to line (\d+)|before line (\d+), and none after line (\d+)/.exec(message) ?? [];
  expect(upTo ?? after, message).toBeDefined();
  return { sure: Number(upTo ?? Number(before) - 1), possible: Number(upTo ?? after) };
}

for (const { name, binary, flags, valueBytesMax } of servers) {
  const isMissing = !isInstalled("openssl") || (binary !== undefined && !isInstalled(binary));
  // It is skipped on a machine without openssl or etcd.
  describe.skipIf(isMissing)(`${name} (needs openssl)`, () => {
    let store: SecureStore;
    beforeAll(() => {
      store = new SecureStore();
      return store.start(binary, flags, readable);
    });
    afterAll(() => store.stop());

    it.for(Array.from({ length: cases }, (_, at) => at))(`keeps the rule in case %i of seed ${seed}`, async (at) => {
      const one = new Case(store, new DataGenerator(`${seed}/${name}/${at}`));
      await one.fill(valueBytesMax, at % 8 === 3);
      await one.checkList();
      const lines = await one.checkDump(dumpFaults[at % dumpFaults.length] ?? "none");
      if (lines === undefined) return;
      for (const step of [0, 2]) await one.checkLoad(lines, loadFaults[(at + step) % loadFaults.length] ?? "none");
    });

    it("lists large folders at one revision, with few requests", async () => {
      const path = `${store.directory}/folders.jsonl`;
      const lineOf = (at: number) => `{"key":"app/${10 + Math.floor(at / 50)}/${at}","value":""}\n`;
      writeFileSync(path, Array.from({ length: 20 * 50 }, (_, at) => lineOf(at)).join(""));
      await store.clear();
      expect((await store.run(["load", path])).code).toBe(0);
      let reads = 0;
      const network: Surroundings["network"] = (real) => ({
        async unary(method, message, settings) {
          const outcome = await real.unary(method, message, settings);
          if (!method.endsWith("/Txn") || outcome.kind === "failed") return outcome;
          reads += TxnRequest.decode(message).success.length;
          await store.clear();
          return outcome;
        },
      });
      const { stdout } = await store.run(["ls", "app/"], { user: "reader", network });
      expect(linesOf(stdout)).toEqual(Array.from({ length: 20 }, (_, at) => `       50  app/${10 + at}/`));
      expect(reads).toBeLessThan(5 * 20);
    });

    it("refuses what the user may not read or write, and names a line that is too large for the member", async () => {
      const path = `${store.directory}/large.jsonl`;
      const value = new DataGenerator(seed).token(Math.ceil(valueBytesMax * 1.39));
      writeFileSync(path, `{"key":"app/a","value":""}\n{"key":"app/b","value":"${value}"}\n`);
      await store.clear();
      for (const words of [["ls"], ["dump", "a"], ["load", path]]) {
        const { code, stdout, stderr } = await store.run(words, { user: "reader" });
        expect([code, stdout.length, stderr]).toEqual([1, 0, expect.stringContaining("permission denied")]);
      }
      expect((await store.run(["load", path])).stderr).toMatch(/line 2: .*too large.* 1 of 2 keys .*up to line 1\)/);
    });

    if (name !== "Quorate") return;
    it("works in a shell's pipeline", async () => {
      await store.clear();
      await store.run(["put", "app/a", "b"]);
      const program = fileURLToPath(new URL("../../../../bin/quoratectl", import.meta.url));
      const script = `ctl=$1; shift
        "$ctl" "$@" dump app/ | "$ctl" "$@" load - --prefix=app/ --dest-prefix=one/
        "$ctl" "$@" dump one/ | "$ctl" "$@" load /dev/stdin --prefix=one/ --dest-prefix=two/`;
      await promisify(execFile)("sh", [
        "-ec",
        script,
        "sh",
        program,
        ...store.flagsOf("root"),
        "--command-timeout=90s",
      ]);
      expect(Object.fromEntries(await store.contents())).toEqual({ "app/a": "b", "one/a": "b", "two/a": "b" });
    });
  });
}
