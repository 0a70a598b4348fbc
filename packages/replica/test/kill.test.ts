import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { checkHistory, SimulatedRandom } from "@quorate/testkit";
import type { Operation } from "@quorate/testkit/internal";
import { until } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import type { Response, Call } from "./support/kill-member.js";
import { loopbackMembers, temporaryDirectory } from "./support/real.js";

const script = fileURLToPath(new URL("support/kill-member.ts", import.meta.url));
const seed = Number(process.env.SEED ?? 1);
const rounds = Number(process.env.ROUNDS ?? 6);

it(`loses and repeats nothing when real processes get SIGKILL (SEED=${seed})`, async () => {
  const random = new SimulatedRandom(seed);
  const directory = temporaryDirectory();
  const members = await loopbackMembers("a", "b", "c");
  const names = Object.keys(members);
  const children = new Set<ChildProcess>();
  const running = new Map<string, ChildProcess>();
  const waiting = new Map<number, { child: ChildProcess; resolve: (response?: Response) => void }>();
  const ownExits: string[] = [];
  let leader = "a";
  let moment = 0;
  let isOver = false;
  onTestFinished(() => {
    isOver = true;
    for (const child of children) child.kill("SIGKILL");
  });

  async function start(name: string): Promise<void> {
    const options = {
      directory: `${directory}/${name}`,
      name,
      members,
      snapshotAfterBytes: 10_000,
      requestTimeoutMs: 60_000,
    };
    const child = fork(script, [JSON.stringify(options)], { execArgv: [] });
    children.add(child);
    child.on("error", () => {}); // a message to a process that has just been killed
    child.on("close", (code, signal) => {
      if (signal !== "SIGKILL") ownExits.push(`${name}: ${code}`);
      for (const call of waiting.values()) if (call.child === child) call.resolve();
    });
    await Promise.race([once(child, "message"), once(child, "close")]);
    child.on("message", (response: Response) => {
      if (response.isLeader) leader = name;
      waiting.get(response.id)?.resolve(response);
    });
    expect(ownExits).toEqual([]);
    running.set(name, child);
  }

  async function kill(name: string): Promise<void> {
    const child = running.get(name) as ChildProcess;
    running.delete(name);
    const closed = new Promise((resolve) => child.once("close", resolve));
    child.kill("SIGKILL");
    await closed;
  }

  async function call(name: string, kind: Call["kind"], id = ++moment): Promise<Response | undefined> {
    const child = running.get(name) as ChildProcess;
    const response = await new Promise<Response | undefined>((resolve) => {
      waiting.set(id, { child, resolve });
      child.send({ id, kind } satisfies Call);
    });
    waiting.delete(id);
    return response;
  }

  // For the checker, appending the nth item is the put that makes revision n, and reading the length sees that revision.
  const operations: Operation[] = [];
  const putOf = (id: number) => ({ kind: "put", key: "last", value: String(id), lease: 0n }) as const;
  let acknowledged = 0;
  async function client(): Promise<void> {
    while (!isOver) {
      await until("a member", () => isOver || running.size > 0);
      if (isOver || running.size === 0) continue;
      const id = ++moment;
      const isAppend = random.chance(0.7);
      const response = await call(random.pick([...running.keys()]), isAppend ? "append" : "length", id);
      const result = isAppend ? ({ kind: "put" } as const) : ({ kind: "range", keys: [] } as const);
      const outcome: Operation["outcome"] =
        response?.value !== undefined
          ? { kind: "done", endedAt: ++moment, revision: response.value as number, result }
          : { kind: response?.outcome === "not-applied" ? "refused" : "unknown" };
      operations.push({ id, beganAt: id, request: isAppend ? putOf(id) : { kind: "range", key: "absent" }, outcome });
      if (isAppend && outcome.kind === "done") acknowledged++;
    }
  }
  async function progress(): Promise<void> {
    const goal = acknowledged + random.integer(100, 400);
    await until("acknowledged commands", () => acknowledged >= goal, { everyMs: 5 });
  }

  await Promise.all(names.map(start));
  const clients = Array.from({ length: 16 }, client);
  for (let round = 0; round < rounds; round++) {
    await progress();
    const victims = [[leader], [random.pick(names)], names][round % 3] as string[];
    await Promise.all(victims.map(kill));
    if (victims.length === 1) await progress();
    await Promise.all(victims.map(start));
  }
  await progress();
  isOver = true;
  await Promise.all(clients);

  const lists = await Promise.all(names.map(async (name) => (await call(name, "list"))?.value as number[]));
  const [list = []] = lists;
  expect(lists).toEqual([list, list, list]);
  expect(new Set(list).size).toBe(list.length);
  expect(list.length).toBeGreaterThanOrEqual(acknowledged);
  const revisions = list.map((id, at) => ({ revision: at + 1, events: [putOf(id)] }));
  expect(checkHistory({ operations, revisions, base: 0 })).toEqual([]);
  expect(ownExits).toEqual([]);
  await Promise.all(names.map(kill));
});
