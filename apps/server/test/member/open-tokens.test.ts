import type { AuthRevision, Login } from "@quorate/auth";
import { type Logger, type LogIndex, silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import {
  findKeyProblem,
  parseTokenConfig,
  unknownJwtOptions,
  type TokenConfig,
} from "../../src/config/token-config.js";
import { openTokens } from "../../src/member/open-tokens.js";

const login: Login = { user: "ann", revision: 3 as AuthRevision, nonce: "nonce", index: 7 as LogIndex };

function mustPlan(text: string, ttlSeconds = 300): TokenConfig {
  const plan = parseTokenConfig(text, ttlSeconds);
  if ("problem" in plan) throw new Error(JSON.stringify(plan.problem));
  return plan;
}

describe("parseTokenConfig", () => {
  it.each([
    ["", { kind: "none" }],
    ["simple", { kind: "simple", ttlMs: 300_000 }],
    ["simple,some=thing", { kind: "simple", ttlMs: 300_000 }],
    ["jwt,sign-method=HS256,priv-key=f", { kind: "jwt", method: "HS256", ttlMs: 300_000 }],
    ["jwt,sign-method=EdDSA,pub-key=f,ttl=90s", { kind: "jwt", method: "EdDSA", ttlMs: 90_000 }],
  ])("reads %j", (text, plan) => {
    expect(parseTokenConfig(text, 300)).toMatchObject(plan);
  });

  it.each([
    ["bogus", { kind: "unknown-type", type: "bogus" }],
    ["jwt,sign-method", { kind: "invalid-option", option: "sign-method" }],
    ["simple,a=b=c", { kind: "invalid-option", option: "a=b=c" }],
    ["jwt,ttl=1m,ttl=2m", { kind: "invalid-option", option: "ttl=2m" }],
    ["jwt,sign-method=none", { kind: "jwt", reason: "auth: invalid auth signature method" }],
    ["jwt,sign-method=HS256,ttl=soon", { kind: "jwt", reason: expect.stringContaining("soon") }],
  ])("refuses %j", (text, problem) => {
    expect(parseTokenConfig(text, 300)).toEqual({ problem });
  });

  it("takes zero seconds for etcd's default", () => {
    expect(parseTokenConfig("simple", 0)).toMatchObject({ ttlMs: 300_000 });
  });

  it("names options of jwt that mean nothing", () => {
    expect(unknownJwtOptions("jwt,sign-method=HS256,colour=red")).toEqual(["colour"]);
  });

  it("says why keys cannot be used, before the member starts", () => {
    const missing = (): Uint8Array => {
      throw Object.assign(new Error("gone"), { code: "ENOENT" });
    };
    const plan = mustPlan("jwt,sign-method=RS256,pub-key=/no/such");
    expect(findKeyProblem(plan, missing)).toBe("open /no/such: no such file or directory");
    expect(findKeyProblem(plan, () => Buffer.from("x"))).toBe("the public key cannot be read");
    expect(findKeyProblem(mustPlan("jwt,sign-method=HS256"), missing)).toContain("the secret is missing");
  });
});

describe("openTokens", () => {
  it("makes simple tokens that last as long as the settings say", async () => {
    const clock = new SimulatedClock();
    const tokens = openTokens(mustPlan("simple", 3), { clock, logger: silentLogger, readFile: () => new Uint8Array() });
    const token = tokens.issue(login);
    await clock.advance(2999);
    expect(tokens.identify(token, login.revision)).toBeDefined();
    await clock.advance(3000);
    expect(tokens.identify(token, login.revision)).toBeUndefined();
  });

  it("goes on with keys that have changed, and with the old ones when the new ones are bad", async () => {
    const clock = new SimulatedClock();
    const lines: string[] = [];
    const write = (message: string): void => void lines.push(message);
    const logger: Logger = { ...silentLogger, info: write, warn: write };
    let secret = "first";
    const tokens = openTokens(mustPlan("jwt,sign-method=HS256,priv-key=f"), {
      ...{ clock, logger },
      readFile: () => Buffer.from(secret),
    });
    const first = tokens.issue(login);
    secret = "";
    await clock.advance(5000);
    expect(tokens.identify(first, login.revision)?.user).toBe("ann");
    secret = "second";
    await clock.advance(5000);
    expect(tokens.identify(first, login.revision)).toBeUndefined();
    expect(tokens.identify(tokens.issue(login), login.revision)?.user).toBe("ann");
    expect(lines).toEqual([
      "key files for tokens cannot be used; the last good ones stay in use",
      "keys for tokens have changed",
    ]);
  });
});
