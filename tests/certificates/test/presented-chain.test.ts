import { once } from "node:events";
import { connect } from "node:net";
import type { TLSSocket } from "node:tls";
import { clientContext, connectTls, presentedCertificates } from "@quorate/common";
import { expect, onTestFinished, test } from "vitest";
import { pem } from "../src/der.js";
import { keyOf, listen, own } from "./listen.js";

test.each([
  [1, "TLSv1.2"],
  [1, "TLSv1.3"],
  [2, "TLSv1.3"],
] as const)(
  "both ends present the %i certificates of their file and none of the CA file, in %s",
  async (count, maxVersion) => {
    const file = own.presented.slice(0, count);
    const ca = pem([...own.presented.slice(1), ...own.trusted]);
    const options = { cert: pem(file), key: keyOf(own), ca, allowPartialTrustChain: true, maxVersion };
    const chainOf = (socket: TLSSocket): Buffer[] => presentedCertificates(socket).map(({ raw }) => raw);
    const ofClient = Promise.withResolvers<Buffer[]>();
    const port = await listen({
      context: () => options,
      checkClient: (socket) => void ofClient.resolve(chainOf(socket)),
    });
    const place = { host: "127.0.0.1", port };
    const plain = connect(place);
    onTestFinished(() => void plain.destroy());
    await once(plain, "connect");
    const tls = { ...clientContext(options), verifiesServer: true, serverName: own.host };
    expect(chainOf(await connectTls(plain, { place, tls }, new AbortController().signal))).toEqual(file);
    expect(await ofClient.promise).toEqual(file);
  },
);
