import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findFreePort } from "./free-port.js";
import { ProgramProcess } from "./program-process.js";
import { until } from "./until.js";

const bucket = "backups";
const [accessKey, secretKey] = ["chaos-access-key", "chaos-secret-key"];

/** SeaweedFS on loopback, with one bucket. It keeps its objects when it is killed. */
export async function prepareS3Target() {
  const directory = mkdtempSync(join(tmpdir(), "quorate-s3-"));
  const identities = [
    { name: "chaos", credentials: [{ accessKey, secretKey }], actions: ["Admin", "Read", "Write", "List"] },
  ];
  writeFileSync(join(directory, "s3.json"), JSON.stringify({ identities }));
  const ports = new Map<string, number>();
  for (const part of ["master", "volume", "filer", "s3"]) {
    for (const flag of [`${part}.port`, `${part}.port.grpc`]) ports.set(flag, await findFreePort());
  }
  const socket = join(directory, "s3.sock");
  const server = new ProgramProcess({
    program: "weed",
    directory,
    words: [
      ...["server", `-dir=${directory}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false"],
      ...["-master.volumeSizeLimitMB=64", "-volume.max=32", "-master.electionTimeout=500ms", "-master.raftHashicorp"],
      ...["-s3", `-s3.config=${directory}/s3.json`, "-s3.port.iceberg=0", `-s3.localSocket=${socket}`],
      ...[...ports].map(([flag, port]) => `-${flag}=${port}`),
    ],
  });
  const endpoint = `http://127.0.0.1:${ports.get("s3.port")}`;
  return {
    url: `s3://${bucket}/cluster`,
    endpoint,
    /** The same server for programs in other network namespaces. */
    socket,
    environment: {
      AWS_ACCESS_KEY_ID: accessKey,
      AWS_SECRET_ACCESS_KEY: secretKey,
      AWS_SESSION_TOKEN: "",
      AWS_PROFILE: "",
      AWS_REGION: "us-east-1",
      AWS_CONFIG_FILE: join(directory, "none"),
      AWS_SHARED_CREDENTIALS_FILE: join(directory, "none"),
      AWS_EC2_METADATA_DISABLED: "true",
    },
    /** Resolves when an object can be written. */
    async start(): Promise<void> {
      server.start();
      const probe = `http://127.0.0.1:${ports.get("filer.port")}/buckets/${bucket}/probe`;
      await until("SeaweedFS", async () => {
        await (await fetch(endpoint)).arrayBuffer();
        return (await fetch(probe, { method: "PUT", body: "x".repeat(4096), signal: AbortSignal.timeout(5000) })).ok;
      }).catch((cause) => Promise.reject(new Error(server.log.slice(-3000), { cause })));
    },
    kill: () => server.stop("SIGKILL"),
    async [Symbol.asyncDispose](): Promise<void> {
      await server.stop("SIGKILL");
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
