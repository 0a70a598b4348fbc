import { readFileSync } from "node:fs";
import { afterEach, describe, expect, it, vi } from "vitest";
import { FakeMember } from "./fake/fake-member.js";

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
const fences = [...readme.matchAll(/```ts\n([\s\S]*?)```/g)].map((match) => match[1] ?? "");

const certs = `${import.meta.dirname}/fixtures`;
const pem = (name: string) => readFileSync(`${certs}/${name}`);
const tls = { cert: pem("server.crt"), key: pem("server.key"), ca: pem("ca.crt") };

/** Each example of the README, and what it prints. */
const examples = [
  { name: "tour", output: [["hello", "bigint"], ["created"], [31]] },
  { name: "secure", output: [["private"]] },
  { name: "transact", output: [[70, 30]] },
  { name: "reading", output: [[2, 5n, true], ["ABCDE"]] },
  {
    name: "watching",
    output: [
      ["put", "jobs/1", "sweep"],
      ["delete", "jobs/1", ""],
      ["next time, start at revision", "bigint"],
    ],
  },
  { name: "live", output: [[8080, ["host-a"], true]] },
  { name: "leases", output: [["with the lock:", true]] },
  {
    name: "election",
    output: [
      ["leader:", "host-a"],
      ["leader:", undefined],
    ],
  },
  { name: "failures", output: [["client/unreachable", "nothing was written"]] },
];

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe("the README", () => {
  it("has no example that is not run", () => {
    expect(fences.length).toBe(examples.length);
  });

  for (const [index, { name, output }] of examples.entries()) {
    it(`shows the example "${name}" as it is compiled and run here`, async () => {
      const example = readFileSync(new URL(`./readme/${name}.ts`, import.meta.url), "utf8");
      expect(example).toBe(fences[index]?.replaceAll('"@quorate/client"', '"../../src/index.js"'));
      await using member = await FakeMember.start(name === "secure" ? { tls } : {});
      if (name === "secure") member.password = "secret";
      vi.stubEnv("TLS_ENDPOINTS", `https://127.0.0.1:${member.port}`);
      vi.stubEnv("CERTS", certs);
      vi.stubEnv("PASSWORD", "secret");
      vi.stubEnv("ENDPOINTS", member.url);
      const log = vi.spyOn(console, "log").mockImplementation(() => {});
      await import(`./readme/${name}.ts`);
      expect(log.mock.calls).toEqual(output);
    });
  }
});
