import { once } from "node:events";
import { connect } from "node:net";
import { type ClientTls, clientContext, connectTls } from "@quorate/common";
import { expect, test } from "vitest";
import { basicRecipes, type Chain, describeRecipe, makeChain } from "../src/chains.js";
import { pem } from "../src/der.js";
import { presentingContext, serveOnce } from "../src/other-end.js";
import { keyOf, own } from "./listen.js";

async function verdict(chain: Chain, tls: ClientTls): Promise<string> {
  const place = { host: "127.0.0.1", port: (await serveOnce(presentingContext(chain))).port };
  const plain = connect(place);
  await once(plain, "connect");
  return connectTls(plain, { place, tls }, new AbortController().signal)
    .then(
      () => "accepted",
      (error) => String(error.code),
    )
    .finally(() => plain.destroy());
}

test.each(basicRecipes.map((recipe) => [describeRecipe(recipe), recipe] as const))(
  "a replayed chain gets the verdict of a real handshake: %s",
  async (_, recipe) => {
    const chain = makeChain(recipe);
    const options = { cert: pem(own.presented), key: keyOf(own), ca: pem(chain.trusted), allowPartialTrustChain: true };
    const tls = { ...clientContext(options), verifiesServer: true, serverName: chain.host };
    expect(tls.separated).toBeDefined();
    expect(await verdict(chain, tls)).toBe(await verdict(chain, { ...tls, separated: undefined }));
  },
);
