import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { authorityExtensions, issueCertificate } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../src/index.js";
import { FakeMember } from "./fake/fake-member.js";

let directory: string;
const file = (name: string) => readFileSync(join(directory, name));

/** A root, an intermediate authority below it, and a certificate for 127.0.0.1 that the latter has issued. */
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-trust-"));
  issueCertificate(directory, "root", { issuer: "root", extensions: authorityExtensions });
  issueCertificate(directory, "between", { issuer: "root", extensions: authorityExtensions });
  const extensions = "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth";
  issueCertificate(directory, "member", { issuer: "between", extensions });
  // OpenSSL looks at it when the machine's authorities are read, which is once in the life of a process.
  process.env.SSL_CERT_FILE = join(directory, "root.crt");
});

afterAll(() => {
  delete process.env.SSL_CERT_FILE;
  rmSync(directory, { recursive: true });
});

describe("a member's certificate is trusted", () => {
  const authorities: readonly (readonly [string, string | undefined])[] = [
    ["its root is named", "root.crt"],
    ["only the authority between them is named", "between.crt"],
    ["only the certificate itself is named", "member.crt"],
    ["nothing is named and the machine trusts its root", undefined],
  ];
  for (const [title, ca] of authorities) {
    it(`when ${title}`, async () => {
      const cert = Buffer.concat([file("member.crt"), file("between.crt")]);
      await using member = await FakeMember.start({ tls: { cert, key: file("member.key") } });
      await using client = createClient({
        endpoints: `https://127.0.0.1:${member.port}`,
        ...(ca === undefined ? {} : { tls: { ca: { file: join(directory, ca) } } }),
      });
      await client.text.put("a", "1");
      expect(member.store.revision).toBe(2n);
    });
  }
});

it("reads its files again for a new connection", async () => {
  await using member = await FakeMember.start({ tls: { cert: file("member.crt"), key: file("member.key") } });
  const ca = { file: join(directory, "renewed.crt") };
  writeFileSync(ca.file, file("root.crt"));
  await using client = createClient({ endpoints: `https://127.0.0.1:${member.port}`, tls: { ca } });
  await expect(client.text.put("a", "1", { retryWrites: "never" })).rejects.toThrow(/certificate/);
  writeFileSync(ca.file, file("between.crt"));
  await client.text.put("a", "1");
  expect(member.store.revision).toBe(2n);
}, 20_000);
