import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { prepareHosts, startAll } from "./site.js";

// Nothing connects to it, because the backup and the witness are directories.
const endpoint = "--backup-s3-endpoint=http://127.0.0.1:1";
const warning = "this member makes no backup";

it("warns of an S3 endpoint unless there is a backup or a witness", async () => {
  const hosts = await prepareHosts(2);
  const [host] = hosts;
  await startAll(hosts, endpoint);
  expect(host.process?.log).toContain(warning);
  await startAll([host], endpoint, `--backup-url=file://${scratchDirectory()}`);
  expect(host.process?.log).not.toContain(warning);
  await host.ctl("witness", "add", `file://${scratchDirectory()}`);
  await startAll([host], endpoint);
  expect(host.process?.log).not.toContain(warning);
});
