import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { Cluster, findFreePort, type MemberOptions, until } from "@quorate/tests-harness";
import { chainOf } from "../clients/socket.js";
import { peerOptions } from "../flags.js";
import type { Subject } from "../subject.js";

/** So many certificate errors in the members' logs mean that they refuse each other. */
const rejectionsMin = 2;
const refusedSettings = "--peer-auto-tls cannot be combined";

/** The last probe of each program. If many clusters start at once, their handshakes time out and are repeated without end. */
const queues = new Map<string | undefined, Promise<void>>();

/** Whether two members form a cluster. The third is a TLS server that records the chain with which they dial. */
export function probeFormation(subject: Subject, program: MemberOptions): Promise<void> {
  const done = Promise.allSettled([queues.get(program.binary)]).then(() => formCluster(subject, program));
  queues.set(program.binary, done);
  return done;
}

async function formCluster(subject: Subject, program: MemberOptions): Promise<void> {
  const { setup, pki } = subject;
  let dialedWith: string | undefined;
  await using third = createServer({ ...pki.identity("member"), requestCert: true }, (socket) => {
    dialedWith ??= chainOf(socket);
    socket.destroy();
  });
  third.on("connection", (socket) => dialedWith !== undefined && socket.destroy());
  await once(third.listen(0, "127.0.0.1"), "listening");
  const options = peerOptions(setup, pki);
  const ports = [await findFreePort(), await findFreePort(), (third.address() as AddressInfo).port];
  const initial = ports.map((port, index) => `m${index + 1}=${options.peerScheme}://127.0.0.1:${port}`);
  const optionsOf = (_: string, index: number) => ({ peerPort: ports[index], flags: [`--initial-cluster=${initial}`] });
  await using cluster = await new Cluster({ ...program, ...options, size: 2, optionsOf }).launch();

  const outcome = async (): Promise<string | undefined> => {
    const log = cluster.members.map((member) => member.log).join("");
    const ended = cluster.members.filter((member) => !member.isRunning && member.log.includes(refusedSettings));
    for (const member of ended) member.explain(new RegExp(`${refusedSettings}|exited by itself: status 1$`));
    if (log.includes(refusedSettings)) return ended.length === 2 ? "the settings are refused" : undefined;
    const rejections = log.match(/"error":".*(x509:|revoked|certificate authentication failed|bad certificate)/g) ?? [];
    // New members call each other before they refuse these settings, so failed handshakes are not yet the outcome.
    if (rejections.length >= rejectionsMin && setup.peerTls !== "auto-with-cert-auth")
      return "the members refuse each other";
    if (!log.includes("published local member")) return undefined;
    const request = { method: "POST", body: '{"key":"YQ=="}', signal: AbortSignal.timeout(30_000) };
    return (await fetch(`${cluster.members[0]?.clientUrl}/v3/kv/put`, request)).ok ? "forms" : undefined;
  };
  const formed = await until(() => `a cluster or a refusal:\n${cluster.logs}`, outcome);
  const hasChain = formed === "forms" && setup.peerTls !== "none";
  subject.observe(
    "cluster",
    hasChain ? `forms, and dials with [${await until("a peer's handshake", () => dialedWith)}]` : formed,
  );
}
