import { RealClock, RealRandom, silentLogger } from "@quorate/common";
import { expect, it } from "vitest";
import { JoinDelayed, type JoinEndpoint, type JoinPorts } from "../../src/join/join-ports.js";
import { retryEndpoints } from "../../src/join/retry-endpoints.js";

it("makes no attempt at a silent or leaderless endpoint while another one serves", async () => {
  const lists: Record<string, () => Promise<unknown>> = {
    silent: () => new Promise(() => {}),
    leaderless: () => Promise.reject(new JoinDelayed("no leader", "")),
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
    if (asked.push(open.get(endpoint)) === 1) throw new JoinDelayed("not yet", "");
  };
  await retryEndpoints({ urls: Object.keys(lists), waiting: "", givesUp: true }, attempt, ports as JoinPorts);
  expect([asked, open.size]).toEqual([["serving", "serving"], 0]);
});
