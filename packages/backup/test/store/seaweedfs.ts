import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { S3 } from "@aws-sdk/client-s3";
import { findFreePort } from "@quorate/tests-harness";

const startMsMax = 120_000;
const bucket = "backups";
const credentials = { accessKeyId: "TESTACCESSKEY", secretAccessKey: "test-secret-key" };

export const hasSeaweedFs = (): boolean => spawnSync("weed", ["version"]).status === 0;

/** Variables with which the SDK contacts nothing but `endpoint`, and reads no profile of the machine. */
export const s3Environment = (endpoint: string): Record<string, string> => ({
  AWS_ENDPOINT_URL: endpoint,
  AWS_ENDPOINT_URL_S3: endpoint,
  AWS_REGION: "us-east-1",
  AWS_ACCESS_KEY_ID: credentials.accessKeyId,
  AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
  AWS_SESSION_TOKEN: "",
  AWS_PROFILE: "",
  AWS_CONFIG_FILE: "/dev/null",
  AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
  AWS_EC2_METADATA_DISABLED: "true",
});

/** Starts an S3 server with one bucket on loopback. `kill` and `start` keep its data and its ports. */
export async function startSeaweedFs() {
  const directory = mkdtempSync(join(tmpdir(), "quorate-s3-"));
  const services = ["master", "volume", "filer", "s3"];
  const ports: number[] = [];
  while (ports.length < services.length * 2) ports.push(await findFreePort());
  const endpoint = `http://127.0.0.1:${ports[6]}`;
  const keys = [{ accessKey: credentials.accessKeyId, secretKey: credentials.secretAccessKey }];
  const identities = [{ name: "test", credentials: keys, actions: ["Admin", "Read", "Write", "List"] }];
  writeFileSync(join(directory, "s3.json"), JSON.stringify({ identities }));
  const flags = [
    ...["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", `-dir=${directory}`],
    ...["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-volume.max=100", "-master.volumeSizeLimitMB=1024"],
    ...services.flatMap((name, at) => [`-${name}.port=${ports[2 * at]}`, `-${name}.port.grpc=${ports[2 * at + 1]}`]),
  ];
  const client = new S3({
    endpoint,
    credentials: { ...credentials },
    region: "us-east-1",
    forcePathStyle: true,
    maxAttempts: 1,
  });
  let child: ChildProcess | undefined;
  const isRunning = (): boolean => child?.exitCode === null && child.signalCode === null;
  const kill = async (): Promise<void> => {
    if (child?.kill("SIGKILL") === true && isRunning()) await once(child, "exit");
  };
  const start = async (): Promise<void> => {
    let log = "";
    const env = { PATH: process.env.PATH, HOME: directory, TMPDIR: directory };
    child = spawn("weed", ["server", ...flags], { cwd: directory, env, stdio: ["ignore", "ignore", "pipe"] });
    child.stderr?.on("data", (text) => {
      log = (log + text).slice(-4000);
    });
    for (const endMs = Date.now() + startMsMax; isRunning() && Date.now() < endMs; await setTimeout(200)) {
      const options = { abortSignal: AbortSignal.timeout(10_000) };
      try {
        await client
          .headBucket({ Bucket: bucket }, options)
          .catch(() => client.createBucket({ Bucket: bucket }, options));
        // The first write can succeed in the 15 s for which the server delays the others after its start.
        for (const Key of ["ready-1", "ready-2"]) await client.putObject({ Bucket: bucket, Key, Body: Key }, options);
        return;
      } catch {
        // It is still starting.
      }
    }
    await kill();
    throw new Error(`SeaweedFS did not start:\n${log}`);
  };
  const stop = async (): Promise<void> => {
    client.destroy();
    await kill();
    rmSync(directory, { recursive: true, force: true });
  };
  await start();
  return { endpoint, bucket, credentials, client, environment: s3Environment(endpoint), start, kill, stop };
}
