import { createReadStream, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { type ObjectInfo, openObjectStore } from "@quorate/backup";
import { findFreePort, ProgramProcess, until } from "@quorate/tests-harness";

export const url = "s3://archive";

/** With these, the SDK reads no profile and looks for no other credentials. */
export const environment = {
  AWS_ACCESS_KEY_ID: "bench-key",
  AWS_SECRET_ACCESS_KEY: "bench-secret",
  AWS_SESSION_TOKEN: "",
  AWS_PROFILE: "",
  AWS_REGION: "us-east-1",
  AWS_CONFIG_FILE: "/dev/null",
  AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
  AWS_EC2_METADATA_DISABLED: "true",
};

/** Starts MinIO on loopback with its data below `parent`, and uploads the files of `root`. */
export async function startMinio(parent: string, root: string, files: readonly ObjectInfo[]) {
  const directory = mkdtempSync(join(parent, "minio-"));
  mkdirSync(join(directory, "data/archive"), { recursive: true });
  const port = await findFreePort();
  const endpoint = `http://127.0.0.1:${port}`;
  const server = new ProgramProcess({
    program: "minio",
    words: ["server", "--quiet", `--address=127.0.0.1:${port}`, "data"],
    directory,
    environment: {
      HOME: directory,
      MINIO_ROOT_USER: environment.AWS_ACCESS_KEY_ID,
      MINIO_ROOT_PASSWORD: environment.AWS_SECRET_ACCESS_KEY,
      MINIO_BROWSER: "off",
      MINIO_UPDATE: "off",
    },
  });
  const store = openObjectStore(url, { endpoint });
  const stop = async (): Promise<void> => {
    store.close?.();
    await server.stop("SIGKILL");
    rmSync(directory, { recursive: true });
  };
  const upload = ({ name, bytes }: ObjectInfo) =>
    store.put(name, bytes < 1e6 ? readFileSync(join(root, name)) : createReadStream(join(root, name)));
  try {
    server.start();
    await until("MinIO", () => store.delete("probe").then(() => true));
    await Readable.from(files).forEach(upload, { concurrency: 16 });
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint, [Symbol.asyncDispose]: stop };
}
