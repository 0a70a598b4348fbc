// What keeps a start cheap enough for a startup probe under a small CPU limit. `bench` measures the CPU time itself.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { checkoutLauncher, Cluster, MemberProcess, until } from "@quorate/tests-harness";
import { describe, expect, it } from "vitest";
import { scratchDirectory } from "./scratch.js";

const observer = `--require ${JSON.stringify(join(import.meta.dirname, "observe-start.cjs"))}`;

/** Runs a member until it serves and `isDone` holds. @returns what the observer has reported, as words. */
async function observeStart(cache: string, { options = "", isDone = (_: string[][]): boolean => true } = {}) {
  await using member = await MemberProcess.launch({
    binary: checkoutLauncher,
    environment: { NODE_COMPILE_CACHE: cache, NODE_OPTIONS: `${observer} ${options}` },
    // The code that makes certificates is loaded after V8's flags have changed.
    peerScheme: "https",
    flags: ["--peer-auto-tls"],
  });
  const observed = () => [...member.log.matchAll(/^observed (.*)$/gm)].map(([, line = ""]) => line.split(" "));
  await member.waitForLog("serving client traffic");
  await until("the cache", () => isDone(observed()));
  return observed();
}

const sizesOf = (observed: string[][]) =>
  new Map(observed.filter(([kind]) => kind === "cached").map(([, file = "", bytes]) => [file, Number(bytes)]));
const compiledIn = (observed: string[][]) => observed.filter(([kind]) => kind === "compiled").map(([, file]) => file);
const ofCompose = (sizes: Map<string, number>) => [...sizes].find(([file]) => file.startsWith("compose-"))?.[1] ?? 0;
/** This file is the last one that the main thread loads. */
const hasKept = (cache: string) => () =>
  readdirSync(cache, { recursive: true, encoding: "utf8" }).some((name) => /make-certificate-.*\.code$/.test(name));

describe("a start", () => {
  it("compiles no file without a writable cache, and starts its two threads before it sets the policy's flags", async () => {
    const observed = await observeStart("/dev/null/nowhere");
    expect(compiledIn(observed)).toEqual([]);
    expect([...sizesOf(observed).keys()].join()).toMatch(/log-thread\.js.*make-certificate-/);
    const events = observed.map((words) => words.join(" "));
    const flagsAt = events.indexOf("flag --expose-gc");
    const threadsIn = (part: string[]) => part.filter((event) => event === "thread").length;
    expect([threadsIn(events.slice(0, flagsAt)), threadsIn(events.slice(flagsAt))]).toEqual([2, 0]);
  });

  it("takes no huge pages for its addons", async () => {
    await using member = await MemberProcess.launch({ binary: checkoutLauncher });
    // The setting of the host decides whether a request for them would have an effect, so this checks the opt-out.
    expect(readFileSync(`/proc/${member.pid}/status`, "utf8")).toMatch(/^THP_enabled:\s+0$/m);
  });

  it("of a cluster loads Fetch into no member", async () => {
    const options = { size: 2, binary: checkoutLauncher, environment: { NODE_OPTIONS: observer } };
    await using cluster = await new Cluster(options).prepare();
    // The second member then finds the first one, and asks it for the member list.
    for (const member of cluster.members) {
      member.start();
      await member.waitForLog("the member is new");
    }
    for (const member of cluster.members) {
      await member.waitForLog("serving client traffic");
      process.kill(member.pid as number, "SIGWINCH");
      await member.waitForLog("observed modules");
      expect(member.log).not.toMatch(/undici/);
    }
  });

  it("keeps the functions that it has compiled for the next start", async () => {
    const cache = scratchDirectory();
    const first = await observeStart(cache, { isDone: hasKept(cache) });
    const second = await observeStart(cache);
    expect(compiledIn(second)).toEqual([]);
    expect(ofCompose(sizesOf(second))).toBeGreaterThan(ofCompose(sizesOf(first)));
  });

  it("uses no code from a launch with other V8 flags, and keeps its own", async () => {
    const cache = scratchDirectory();
    const options = "--stack-trace-limit=20";
    expect(sizesOf(await observeStart(cache, { options, isDone: hasKept(cache) })).size).toBe(0);
    expect(ofCompose(sizesOf(await observeStart(cache, { options })))).toBeGreaterThan(0);
  });
});
