import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LogFields, silentLogger } from "@quorate/common";
import { afterEach, describe, expect, it } from "vitest";
import { tlsContextReader } from "../../../src/serving/listen/tls-context.js";
import { readCertificateFile } from "../../support/certificate-files.js";

const directory = mkdtempSync(join(tmpdir(), "tls-context-"));
afterEach(() => rmSync(directory, { recursive: true, force: true }));

describe("tlsContextReader", () => {
  it("takes files that have changed, and keeps the last good ones when they have gone bad", () => {
    const [certFile, keyFile] = [join(directory, "cert"), join(directory, "key")];
    const warnings: (LogFields | undefined)[] = [];
    const logger = { ...silentLogger, warn: (_: string, fields?: LogFields) => warnings.push(fields) };
    const settings = {
      certFile,
      keyFile,
      minVersion: "TLSv1.3",
      maxVersion: undefined,
      ciphers: "ECDHE-RSA-AES128-GCM-SHA256",
    } as const;
    const read = tlsContextReader(settings, { trustsSystem: false }, { logger });
    expect(read).toThrow(`open ${certFile}: no such file or directory`);

    const cert = readCertificateFile("cert");
    writeFileSync(certFile, cert);
    writeFileSync(keyFile, readCertificateFile("key"));
    const first = read();
    expect(first).toMatchObject({ cert: String(cert), minVersion: "TLSv1.3", allowPartialTrustChain: true });
    expect(first).not.toHaveProperty("ca");
    expect(read()).toBe(first);

    writeFileSync(certFile, "");
    expect(read()).toBe(first);
    expect(read()).toBe(first);
    expect(warnings).toEqual([
      {
        "cert-file": certFile,
        "key-file": keyFile,
        error: `${certFile}: tls: failed to find any PEM data in certificate input: the file is empty`,
      },
    ]);

    writeFileSync(certFile, `${cert}${cert}`);
    expect(read()).toMatchObject({ cert: `${cert}${cert}` });
  });
});
