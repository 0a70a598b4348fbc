import { createHmac, generateKeyPairSync, type KeyObject } from "node:crypto";
import { createSigner } from "fast-jwt";
import { describe, expect, it } from "vitest";
import { type AuthRevision, JwtTokens, makeNonce, noTokens, SimpleTokens } from "../src/index.js";
import type { JwtMethod } from "../src/jwt-keys.js";
import { codeOf, HandClock, login } from "./build.js";

const revision = 5 as AuthRevision;

describe("SimpleTokens", () => {
  it("last as long as they are used", () => {
    const clock = new HandClock();
    const tokens = new SimpleTokens({ ttlMs: 1000 }, { clock });
    const [used, unused] = [tokens.issue(login("u", revision, "a")), tokens.issue(login("u", revision, "b"))];
    for (clock.nowMs = 900; clock.nowMs < 5000; clock.nowMs += 900)
      expect(tokens.identify(used, revision)).toBeDefined();
    expect(tokens.identify(unused, revision)).toBeUndefined();
  });

  it("leave memory when nobody uses them", () => {
    const clock = new HandClock();
    const tokens = new SimpleTokens({ ttlMs: 1000 }, { clock });
    for (let i = 0; i < 100; i++) tokens.issue(login("u", revision, `n${i}`));
    clock.nowMs = 1000;
    tokens.issue(login("u", revision, "last"));
    expect(tokens.size).toBe(1);
  });

  it("are bounded: the oldest goes first", () => {
    const tokens = new SimpleTokens({ tokensMax: 3 }, { clock: new HandClock() });
    const issued = ["a", "b", "c", "d"].map((nonce) => tokens.issue(login("u", revision, nonce)));
    expect(issued.map((token) => tokens.identify(token, revision) !== undefined)).toEqual([false, true, true, true]);
  });

  it("end first for the users that have the most, also when the bound is lowered", () => {
    const options = { tokensMax: 10 };
    const tokens = new SimpleTokens(options, { clock: new HandClock() });
    const users = [..."abbbcccccccccccc"];
    const issued = users.map((user, at) => tokens.issue(login(user, revision, "n".repeat(at + 1))));
    const left = (): string => issued.map((token) => tokens.identify(token, revision)?.user).join("");
    expect(left()).toBe("abbbcccccc");
    options.tokensMax = 6;
    tokens.issue(login("d", revision, "d"));
    expect(left()).toBe("abbcc");
  });

  it("have a secret of 16 letters, each as likely as the others", () => {
    const asked: number[] = [];
    const nonce = makeNonce({
      integer: (min, max) => {
        asked.push(max - min + 1);
        return asked.length % 2 === 0 ? min : max;
      },
    });
    expect(nonce).toBe("ZaZaZaZaZaZaZaZa");
    expect(new Set(asked)).toEqual(new Set([52]));
  });
});

type Pair = { publicKey: string; privateKey: string };
const toPem = ({ publicKey, privateKey }: Record<"publicKey" | "privateKey", KeyObject>): Pair => ({
  publicKey: publicKey.export({ type: "spki", format: "pem" }) as string,
  privateKey: privateKey.export({ type: "pkcs8", format: "pem" }) as string,
});
const rsa = toPem(generateKeyPairSync("rsa", { modulusLength: 2048 }));
const otherRsa = toPem(generateKeyPairSync("rsa", { modulusLength: 2048 }));
const ec = (namedCurve: string) => toPem(generateKeyPairSync("ec", { namedCurve }));
const ed = toPem(generateKeyPairSync("ed25519"));
const p256 = ec("P-256");
const files = (pair: { publicKey?: string; privateKey?: string }) => ({
  publicKey: pair.publicKey === undefined ? undefined : Buffer.from(pair.publicKey),
  privateKey: pair.privateKey === undefined ? undefined : Buffer.from(pair.privateKey),
});

describe("JwtTokens", () => {
  const pairs: [JwtMethod, { publicKey?: string; privateKey: string }][] = [
    ["HS256", { privateKey: "a secret" }],
    ["HS384", { privateKey: "a secret" }],
    ["HS512", { privateKey: "a secret" }],
    ["RS256", rsa],
    ["RS384", rsa],
    ["RS512", { privateKey: rsa.privateKey }],
    ["PS256", rsa],
    ["PS384", rsa],
    ["PS512", rsa],
    ["ES256", p256],
    ["ES384", ec("P-384")],
    ["ES512", ec("P-521")],
    ["EdDSA", ed],
  ];

  it.each<[string, (pem: string) => Buffer]>([
    ["CR line endings", (pem) => Buffer.from(pem.replaceAll("\n", "\r"))],
    ["indentation", (pem) => Buffer.from(pem.replaceAll(/^/gm, "  "))],
    ["UTF-16LE", (pem) => Buffer.from(`\ufeff${pem}`, "utf16le")],
    ["UTF-16BE", (pem) => Buffer.from(pem, "utf16le").swap16()],
  ])("reads keys that were saved with %s", (_name, save) => {
    const ports = { clock: new HandClock() };
    const saved = { publicKey: save(p256.publicKey), privateKey: save(p256.privateKey) };
    const token = new JwtTokens({ method: "ES256" }, saved, ports).issue(login("u", revision));
    expect(new JwtTokens({ method: "ES256" }, files(p256), ports).identify(token)).toEqual({ user: "u", revision });
    expect(() => new JwtTokens({ method: "HS256" }, { privateKey: saved.publicKey }, ports)).toThrow("a public key");
  });

  it("says that a key file is empty", () => {
    const ports = { clock: new HandClock() };
    expect(() => new JwtTokens({ method: "ES256" }, files({ privateKey: "" }), ports)).toThrow("the file is empty");
  });

  it.each(pairs)("%s: signs, and knows its own tokens until they end", (method, pair) => {
    const clock = new HandClock();
    const tokens = new JwtTokens({ method, ttlMs: 10_000 }, files(pair), { clock });
    const token = tokens.issue(login("u", revision));
    expect(tokens.identify(token)).toEqual({ user: "u", revision });
    clock.nowMs = 9_999;
    expect(tokens.identify(token)).toEqual({ user: "u", revision });
    clock.nowMs = 10_000;
    expect(tokens.identify(token)).toBeUndefined();
    expect(new JwtTokens({ method }, files(pair), { clock }).identify(token)).toBeUndefined();
  });

  it("accepts the tokens of release 0.6.0, which have a mark", () => {
    const clock = new HandClock();
    const key = Buffer.from("secret");
    const marked = createSigner({ key, algorithm: "HS256" })({ username: "u", revision, mark: "k" });
    const signed = new JwtTokens({ method: "HS256" }, { privateKey: key }, { clock });
    expect(signed.identify(marked)).toEqual({ user: "u", revision });
    const simple = new SimpleTokens({}, { clock });
    const issued = login("u", revision, "abcdefghijklmnopk");
    const token = `abcdefghijklmnopk.${issued.index}`;
    expect([simple.issue(issued), simple.logIndexOf(token)]).toEqual([token, issued.index]);
    expect(simple.identify(token, revision)).toEqual({ user: "u", revision });
  });

  it("verifies with the public key alone, and then signs nothing", () => {
    const clock = new HandClock();
    const token = new JwtTokens({ method: "RS256" }, files(rsa), { clock }).issue(login("u", revision));
    const verifier = new JwtTokens({ method: "RS256" }, files({ publicKey: rsa.publicKey }), { clock });
    expect(verifier.identify(token)?.user).toBe("u");
    expect(codeOf(() => verifier.issue(login("u", revision)))).toBe("auth/cannot-sign");
  });

  it("goes on with other keys, and keeps those it has when the new ones are unusable", () => {
    const clock = new HandClock();
    const tokens = new JwtTokens({ method: "RS256" }, files(rsa), { clock });
    const token = tokens.issue(login("u", revision));
    expect(codeOf(() => tokens.replaceKeys({ privateKey: Buffer.from("half a fi") }))).toBe("auth/invalid-key");
    expect(tokens.identify(token)).toBeDefined();
    tokens.replaceKeys(files(otherRsa));
    expect(tokens.identify(token)).toBeUndefined();
    expect(tokens.identify(tokens.issue(login("u", revision)))).toBeDefined();
  });

  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const hs256 = (claims: object, secret: string, header: object = { alg: "HS256", typ: "JWT" }) => {
    const text = `${part(header)}.${part(claims)}`;
    return `${text}.${createHmac("sha256", secret).update(text).digest("base64url")}`;
  };

  it.each([
    ["no token at all", "bad"],
    ["an empty one", ""],
    ["one that is not signed", `${part({ alg: "none" })}.${part({ username: "root", revision: 5 })}.`],
    ["another secret", hs256({ username: "root", revision: 5 }, "guess")],
    ["a user that is no text", hs256({ username: 1, revision: 5 }, "secret")],
    ["no revision", hs256({ username: "root" }, "secret")],
    ["an end that is no number", hs256({ username: "root", revision: 5, exp: "never" }, "secret")],
    ["one for later", hs256({ username: "root", revision: 5, nbf: 99 }, "secret")],
    ["another algorithm", hs256({ username: "root", revision: 5 }, "secret", { alg: "HS512" })],
  ])("identifies nobody by %s", (_, token) => {
    const tokens = new JwtTokens(
      { method: "HS256" },
      { privateKey: Buffer.from("secret") },
      { clock: new HandClock() },
    );
    expect(tokens.identify(token)).toBeUndefined();
    expect(tokens.identify(hs256({ username: "root", revision: 5 }, "secret"))?.user).toBe("root");
  });

  it("does not take a token that was signed with the public key as if it were a secret", () => {
    const tokens = new JwtTokens({ method: "RS256" }, files({ publicKey: rsa.publicKey }), { clock: new HandClock() });
    expect(tokens.identify(hs256({ username: "root", revision: 5 }, rsa.publicKey))).toBeUndefined();
  });

  it.each<[string, JwtMethod, { publicKey?: string; privateKey?: string }, string]>([
    ["no key", "RS256", {}, "neither a private nor a public key"],
    ["no secret", "HS256", { publicKey: "a secret" }, "the secret is missing or empty"],
    ["an empty secret", "HS256", { privateKey: "" }, "the secret is missing or empty"],
    ["a public key as secret", "HS256", { privateKey: rsa.publicKey }, "a public key cannot be the secret"],
    ["keys that are no pair", "RS256", { publicKey: otherRsa.publicKey, privateKey: rsa.privateKey }, "no pair"],
    ["a key of another kind", "ES256", rsa, "kind rsa does not fit ES256"],
    ["a key on another curve", "ES384", p256, "curve prime256v1 does not fit ES384"],
    ["a file that holds no key", "EdDSA", { privateKey: "nonsense" }, "the private key cannot be read"],
    ["a public file that holds no key", "EdDSA", { publicKey: "nonsense" }, "the public key cannot be read"],
  ])("refuses %s, with the reason", (_, method, pair, reason) => {
    const build = () => new JwtTokens({ method }, files(pair), { clock: new HandClock() });
    expect(codeOf(build)).toBe("auth/invalid-key");
    expect(build).toThrow(reason);
  });

  it("takes a token from the second of its `nbf` on, and limits its revision to a safe integer", () => {
    const tokens = new JwtTokens(
      { method: "HS256" },
      { privateKey: Buffer.from("secret") },
      { clock: new HandClock() },
    );
    const revisionOf = (claims: object) => tokens.identify(hs256({ username: "u", ...claims }, "secret"))?.revision;
    const claims = [{ revision: 0, nbf: 0 }, { revision: 1, nbf: "0" }, { revision: -1 }, { revision: 1e30 }];
    expect(claims.map(revisionOf)).toEqual([0, undefined, undefined, Number.MAX_SAFE_INTEGER]);
  });

  it("remembers only the latest verified tokens", () => {
    const options = { method: "HS256", rememberedMax: 2 } as const;
    const tokens = new JwtTokens(options, { privateKey: Buffer.from("secret") }, { clock: new HandClock() });
    const [a, b, c] = [..."abc"].map((user) => tokens.issue(login(user, revision))) as [string, string, string];
    const [first, second] = [a, b, c].map((token) => tokens.identify(token));
    expect(tokens.identify(b)).toBe(second);
    expect(tokens.identify(a)).not.toBe(first);
  });
});

it("without tokens, nobody is identified and nobody logs in", () => {
  expect(noTokens.identify("nonce.7", revision)).toBeUndefined();
  expect(codeOf(() => noTokens.issue(login("u", revision)))).toBe("auth/no-tokens");
});
