// The executable as an uploader: the S3 SDK is loaded on use, so it has to be embedded.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { Background, eventually } from "@quorate/tests-harness";
import { executable, memberAddresses, temporaryDirectory, timeout } from "./processes.ts";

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

test("uploads to S3, and shows a refusal without the credentials that it quotes", { timeout }, async () => {
  const stored: string[] = [];
  let isRefusing = true;
  await using target = createServer(async (request, response) => {
    await text(request).catch(() => "");
    if (request.method !== "PUT") return response.end("<ListBucketResult></ListBucketResult>");
    if (!isRefusing) {
      stored.push(request.url ?? "");
      return response.end();
    }
    const message = `refused ${Object.values(credentials).join(" ")}`;
    return response.writeHead(400).end(`<Error><Code>QuotedRequest</Code><Message>${message}</Message></Error>`);
  });
  await once(target.listen(0, "127.0.0.1"), "listening");
  using work = temporaryDirectory();
  const { url, flags } = await memberAddresses();
  const endpoint = `--backup-s3-endpoint=http://127.0.0.1:${(target.address() as AddressInfo).port}`;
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

  isRefusing = false;
  await eventually(() => assert.match(stored.join(), /\/log\/.*\/base\//));
});
