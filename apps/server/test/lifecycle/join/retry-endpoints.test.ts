import { setImmediate } from "node:timers/promises";
import { RealClock, RealRandom, silentLogger } from "@quorate/common";
import { expect, it } from "vitest";
import {
  TransientJoinError,
  type JoinEndpoint,
  type JoinPorts,
  JoinRefused,
} from "../../../src/lifecycle/join/join-ports.js";
import { retryEndpoints } from "../../../src/lifecycle/join/retry-endpoints.js";

it("makes no attempt at a silent or leaderless endpoint while another one serves", async () => {
  const lists: Record<string, () => Promise<unknown>> = {
    silent: () => new Promise(() => {}),
    leaderless: () => Promise.reject(new TransientJoinError("no leader", "")),
    serving: async () => ({}),
  };
  const open = new Map<JoinEndpoint, string>();
  const connect = (url: string): JoinEndpoint => {
    const endpoint = { list: lists[url], close: (): void => void open.delete(endpoint) } as JoinEndpoint;
    open.set(endpoint, url);
    return endpoint;
  };
  const ports: Partial<JoinPorts> = { clock: new RealClock(), random: new RealRandom(), logger: silentLogger, connect };
  const asked: unknown[] = [];
  const attempt = async (endpoint: JoinEndpoint): Promise<void> => {
    if (asked.push(open.get(endpoint)) === 1) throw new TransientJoinError("not yet", "");
  };
  await retryEndpoints(
    { urls: Object.keys(lists), logMessage: "", stopsOnFatalError: true },
    attempt,
    ports as JoinPorts,
  );
  expect([asked, open.size]).toEqual([["serving", "serving"], 0]);
});

it("gives up on a refusal only if no endpoint serves, however fast the refusal comes", async () => {
  const refused = Promise.withResolvers<void>();
  const lists: Record<string, () => Promise<unknown>> = {
    slow: () => refused.promise.then(() => setImmediate("members")),
    refusing: () => Promise.reject(new JoinRefused("authentication failed", "")).finally(refused.resolve),
    leaderless: () => Promise.reject(new TransientJoinError("no leader", "")),
  };
  const connect = (url: string) => ({ list: lists[url], close() {} }) as JoinEndpoint;
  const ports: Partial<JoinPorts> = { clock: new RealClock(), random: new RealRandom(), logger: silentLogger, connect };
  const join = (...urls: string[]) =>
    retryEndpoints(
      { urls, logMessage: "", stopsOnFatalError: true },
      (endpoint) => endpoint.list(),
      ports as JoinPorts,
    );
  expect(await join("slow", "refusing")).toBe("members");
  await expect(join("leaderless", "refusing")).rejects.toThrow(JoinRefused);
});
