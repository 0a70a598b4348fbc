// The remedies of `diagnose` that name commands, flags or files, on real processes.
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, rpcs } from "@quorate/client";
import type { FindingKind } from "@quorate/core/condition";
import { AlarmRequest_AlarmAction, AlarmType } from "@quorate/proto";
import { checkoutLauncher, until } from "@quorate/tests-harness";
import { expect } from "vitest";
import { scratchDirectory } from "../../process/scratch.js";
import { expectHealthy, type Host, launchHosts, startAll, under } from "../site.js";
import { issue } from "./certificate.js";
import { corrupt, follow, named, runCommands } from "./follow.js";

/** For each kind, a test that causes the finding, does what it says, and expects its end and a healthy cluster. */
export type Remedies = Partial<Record<FindingKind, (kind: FindingKind) => Promise<void>>>;

/** Waits for the finding, and lets `act` do what the sentence with these words says. By default, `follow` reads it. */
async function remedy(
  host: Host,
  kind: FindingKind,
  words: string,
  act = (advice: string): unknown => follow(advice, words, host),
) {
  const find = async () => {
    await using client = createClient({ endpoints: (host.all[0] as Host).clientUrl });
    return (await client.call(rpcs.diagnose, {})).findings.find((finding) => finding.kind === kind)?.advice;
  };
  await act(await until(`${kind} with "${words}"`, () => find().then((advice) => advice?.includes(words) && advice)));
  await until(`the end of ${kind}`, async () => (await find()) === undefined);
  await expectHealthy(host.all);
}

const afterStop = (size: number, words: string) => async (kind: FindingKind) => {
  const [, host] = await launchHosts(size);
  await host.stop();
  await remedy(host, kind, words);
};

const withCertificate = (daysLeft: number) => async (kind: FindingKind) => {
  const [host] = await launchHosts(1);
  const listen = `--listen-peer-urls=${host.peerUrl.replace("http", "https")}`;
  const directory = scratchDirectory();
  const { flags, cert } = await issue(directory, daysLeft);
  await startAll([host], listen, ...flags);
  await remedy(host, kind, "Renew it and replace the file, which needs no restart", () => issue(directory, 364));

  const authority = await issue(scratchDirectory(), daysLeft, { commonName: "unused" });
  writeFileSync(authority.cert, `${authority.pem}\n${readFileSync(cert)}`);
  await startAll([host], listen, ...flags, `--peer-trusted-ca-file=${authority.cert}`);
  await remedy(host, kind, "remove it from the file", () => writeFileSync(authority.cert, readFileSync(cert)));

  const fixtures = join(host.data, "fixtures/peer");
  mkdirSync(fixtures, { recursive: true });
  const generated = await issue(fixtures, daysLeft);
  await startAll([host], listen, "--peer-auto-tls");
  await remedy(host, kind, "Delete the file and restart the member", () => {
    rmSync(generated.cert);
    return startAll([host], listen, "--peer-auto-tls");
  });
};

export const realRemedies: Remedies = {
  "member-away": afterStop(3, "Restart it"),
  "no-leader": afterStop(2, "Start member"),
  "certificate-expiring": withCertificate(3),
  "certificate-expired": withCertificate(-1),

  "different-settings": async (kind) => {
    const [, host] = await launchHosts(3);
    await startAll([host], "--max-txn-ops=64");
    await remedy(host, kind, "Give all members the same value", () => startAll([host]));
  },

  "different-data": async (kind) => {
    for (const size of [3, 2]) {
      const [first, host] = await launchHosts(size);
      await using client = createClient({ endpoints: first.clientUrl });
      const memberID = BigInt(`0x${await first.idOf(host)}`);
      await client.call(rpcs.alarm, { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID });
      await remedy(host, kind, "Run:");
    }
  },

  "corrupt-database": async (kind) => {
    for (const size of [3, 2]) {
      const [, host] = await launchHosts(size);
      await host.ctl("put", "key", "precious");
      await host.stop();
      corrupt(host.path("snap/db"), readFileSync(host.path("snap/db")).indexOf("precious"));
      await startAll([host], "--auto-repair=false", "--scrub-interval=1s");
      await remedy(host, kind, "Run:");
      expect(await host.ctl("get", "key")).toContain("precious");
    }
  },

  "quota-reached": async (kind) => {
    const [host] = await launchHosts(1, undefined, "--quota-backend-bytes=2000000");
    await using client = createClient({ endpoints: host.clientUrl });
    const put = () => client.text.put("unneeded", randomBytes(100_000).toString("base64"));
    const fill = () =>
      until(
        "a refused write",
        () =>
          put().then(
            () => false,
            () => true,
          ),
        { everyMs: 10 },
      );
    await fill();
    await host.ctl("del", "unneeded");
    await remedy(host, kind, "To discard the history", (advice) => runCommands(advice, host));
    await fill();
    await remedy(host, kind, "raise the quota with quoratectl config set", (advice) =>
      host.ctl("config", "set", named(advice, /config set (\S+) SIZE/), "20MB"),
    );
  },

  "clocks-apart": async (kind) => {
    const [, host] = await launchHosts(2);
    const skew = join(scratchDirectory(), "skew.cjs");
    // The script must stay, because each thread loads it when it starts. Another file switches the skew.
    writeFileSync(`${skew}.on`, "");
    writeFileSync(
      skew,
      'const { now } = Date; Date.now = () => now() + (require("fs").existsSync(__filename + ".on") ? 5000 : 0);',
    );
    host.binary = under(`env NODE_OPTIONS=--require=${skew}`, checkoutLauncher);
    await startAll([host]);
    await remedy(host, kind, "Synchronize both clocks", () => rmSync(`${skew}.on`));
  },
};
