// Go refuses all of these keys. OpenSSL accepts the exponent 1.
import { X509Certificate } from "node:crypto";
import { authoritiesOf, loadPeerVerifier } from "@quorate/common";
import { expect, test } from "vitest";
import { pem } from "../src/der.js";
import { presentingContext, request } from "../src/other-end.js";
import { chainWith, listen } from "./listen.js";

test.each([
  ["leaf", "rsaExponent1"],
  ["issuer", "rsaExponent1"],
  ["issuer", "secp160r1"],
  ["issuer", "dsa1024"],
] as const)("refuses a chain whose %s has the key %s, whatever OpenSSL finds", async (place, keyType) => {
  const chain = chainWith((plan) => Object.assign(plan[place], { keyType }));
  expect((await request(await listen(), presentingContext(chain))).body).toBeUndefined();
  const verify = await loadPeerVerifier();
  const authorities = authoritiesOf({ ca: pem(chain.trusted), allowPartialTrustChain: true }) ?? (() => []);
  const presented = chain.presented.map((der) => new X509Certificate(der));
  expect(verify({ role: "client", presented, isAuthorized: true, authorities })).toMatch(/weak key .*reissue it/);
});
