// The executable as an uploader: the S3 SDK is loaded on use, so it has to be embedded.
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  Background,
  eventually,
  isModelWrite,
  ModelRejection,
  ModelStore,
  serveModelStore,
} from "@quorate/tests-harness";
import { executable, memberAddresses, run, temporaryDirectory, timeout } from "./processes.ts";

const credentials = {
  AWS_ACCESS_KEY_ID: "PRIVATEKEYID",
  AWS_SECRET_ACCESS_KEY: "PRIVATE-secret",
  AWS_SESSION_TOKEN: "PRIVATE-token",
};
const env = {
  ...credentials,
  AWS_REGION: "us-east-1",
  AWS_CONFIG_FILE: "/dev/null",
  AWS_SHARED_CREDENTIALS_FILE: "/dev/null",
  AWS_EC2_METADATA_DISABLED: "true",
};

test("uploads to S3 and reads from it, and shows a refusal without the credentials that it quotes", {
  timeout,
}, async (context) => {
  const model = new ModelStore();
  const target = await serveModelStore(model);
  context.after(target.close);
  const message = `refused ${Object.values(credentials).join(" ")}`;
  const rejection = Object.assign(new ModelRejection("full"), { status: 400, code: "QuotedRequest", message });
  model.fault = (request) => {
    if (isModelWrite(request)) throw rejection;
    return undefined;
  };
  using work = temporaryDirectory();
  const { url, flags } = await memberAddresses();
  const endpoint = `--backup-s3-endpoint=${target.endpoint}`;
  await using member = new Background([executable, ...flags, "--backup-url=s3://bucket/a", endpoint], {
    cwd: work.path,
    env,
  });

  // The console and quoratectl show these two responses.
  const ask = async (path: string) => (await fetch(`${url}/quorate/v1/${path}`, { method: "POST", body: "{}" })).text();
  for (const path of ["backup/status", "diagnosis"]) {
    await eventually(async () => assert.match(await ask(path), /QuotedRequest/));
    assert.doesNotMatch(await ask(path), /PRIVATE/);
  }
  await member.printed("QuotedRequest");
  assert.doesNotMatch(member.lines.join("\n"), /PRIVATE/);

  model.fault = () => undefined;
  await eventually(() => assert.match([...model.objects.keys()].join(), /\/log\/.*\/base\//));

  // The command starts anew in another embedded bundle.
  const ctl = join(work.path, "quoratectl");
  symlinkSync(executable, ctl);
  await run([ctl, `--endpoints=${url}`, "--command-timeout=60s", "put", "a", "archived"]);
  const log = [ctl, "log", "a", "--archive=s3://bucket/a", `--s3-endpoint=${target.endpoint}`];
  await eventually(async () => assert.match(await run(log, { env }), /^2 .*created +a +8 B +archived$/m), {
    everyMs: 2_000,
  });
});
