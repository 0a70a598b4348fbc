import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { issueCertificate, MemberProcess, makeCertificates, memberBinary } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { chromiumPath, findBarriers, openBrowser, takePicture, visit } from "../src/chromium.js";
import { passwordOf, quickLogins } from "../src/cluster.js";
import { logIn, open, see } from "../src/steps.js";

// It needs Chromium, which `.ci/run tools` installs.
it.skipIf(chromiumPath === undefined)(
  "says which client certificate the deployment guide's settings need, and works with it (needs Chromium)",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-console-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const { ca, cert, key } = makeCertificates(directory);
    issueCertificate(directory, "root");
    issueCertificate(directory, "browser", { subject: "/O=console" });
    const filesOf = (name: string) => ({
      certPath: join(directory, `${name}.crt`),
      keyPath: join(directory, `${name}.key`),
    });
    const flags = [`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`, "--client-cert-auth"];
    await using member = await MemberProcess.launch({ scheme: "https", flags: [...flags, ...quickLogins] });
    const { certPath, keyPath } = filesOf("root");
    const asRoot = [`--endpoints=${member.clientUrl}`, `--cacert=${ca}`, `--cert=${certPath}`, `--key=${keyPath}`];
    const ctl = (...words: string[]) =>
      execFileSync(join(dirname(memberBinary()), "quoratectl"), [...asRoot, ...words], { stdio: "pipe" });
    await using browser = await openBrowser();
    const visitWith = (name: string) =>
      visit(browser, member.clientUrl, {
        ignoreHTTPSErrors: true,
        clientCertificates: [{ origin: member.clientUrl, ...filesOf(name) }],
      });

    const named = await visitWith("root");
    await see(named.page, "The leader is");
    ctl("put", "key", "behind a certificate");
    ctl("user", "add", "root", `--new-user-password=${passwordOf("root")}`);
    ctl("auth", "enable");
    await see(named.page, "Issue a client certificate without a common name");
    await named.page.reload();
    await open(named.page, "keys");
    await see(named.page, "Issue a client certificate without a common name");
    await takePicture(named.page, "common-name");
    expect(await findBarriers(named.page)).toEqual([]);

    const { page, problems } = await visitWith("browser");
    await logIn(page, "root");
    await open(page, "keys", { key: "key" });
    await see(page, "behind a certificate");
    expect([...named.problems, ...problems]).toEqual([]);
  },
);
