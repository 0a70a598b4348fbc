import { findFreePort, type MemberOptions, MemberProcess, until } from "@quorate/tests-harness";
import { urlOf } from "./clients/socket.js";
import { clientFlags, peerOptions } from "./flags.js";
import type { Pki } from "./pki.js";
import { CallerProbes } from "./probes/callers.js";
import { probeFormation } from "./probes/formation.js";
import { probeKeepAlive } from "./probes/keep-alive.js";
import { probeBoundaries, probeLargestMessage } from "./probes/messages.js";
import { probeLineEnds, probePorts } from "./probes/ports.js";
import { probeStreamEnds } from "./probes/stream-ends.js";
import type { Sample } from "./sample.js";
import { Subject } from "./subject.js";

type Tools = Readonly<{ pki: Pki; etcdctl: string; idleMs: number }>;

/** Runs every probe against one program. The client ports are probed on a single member, which serves even if no cluster forms. */
export async function observe(
  program: MemberOptions,
  { setup, callers }: Sample,
  { pki, etcdctl, idleMs }: Tools,
): Promise<ReadonlyMap<string, string>> {
  const [grpc, metrics, peer] = [await findFreePort(), await findFreePort(), await findFreePort()];
  const http = setup.httpPort === "shared" ? grpc : await findFreePort();
  using subject = new Subject(setup, pki, { grpc, http, metrics, peer });
  await probeFormation(subject, program);

  const options = peerOptions(setup, pki);
  await using member = await MemberProcess.launch({
    ...program,
    ...options,
    clientPort: grpc,
    peerPort: peer,
    scheme: setup.clientTls === "none" ? "http" : "https",
    // With this limit, Quorate reads and sends the largest watch message of the probes in pieces.
    environment: { ...options.environment, ETCD_MEMORY_LIMIT: "256MiB" },
    flags: [
      ...options.flags,
      ...clientFlags(setup, pki),
      `--listen-metrics-urls=${urlOf(subject.target("metrics"))}`,
      ...(http === grpc ? [] : [`--listen-client-http-urls=${urlOf(subject.target("http"))}`]),
    ],
  });
  await until(
    () => `the member to serve:\n${member.log.slice(-2000)}`,
    () => subject.must("Put", { key: Buffer.from("ready") }),
  );
  await member.waitForPort(metrics);
  await probePorts(subject);
  await probeLineEnds(subject);
  await Promise.all([new CallerProbes(subject, etcdctl).run(callers), probeKeepAlive(subject, idleMs)]);
  await probeLargestMessage(subject);
  await probeBoundaries(subject);
  await probeStreamEnds(subject, member);
  return subject.observations;
}
