import { createClient } from "@quorate/client";
import { expect, it } from "vitest";
import { serve } from "../../support/serving-member.js";

it("names a wrong setting without a stack trace", async () => {
  const last = (await serve(["--auto-compaction-retention=7d"])).log().at(-1);
  expect(last).toMatchObject({ level: "fatal", advice: expect.stringContaining("--auto-compaction-retention") });
  expect(last).not.toHaveProperty("stacktrace");
});

it("logs that it serves, and tells a client at the peer port where to go", async () => {
  const member = await serve([]);
  const fieldOf = (name: string): unknown[] => member.log().flatMap((line) => Object(line)[name] ?? []);
  expect(fieldOf("status")).toEqual(["SERVING"]);
  await using client = createClient({ endpoints: String(fieldOf("listen-peer-urls")[0]), timeoutMs: 600_000 });
  await expect(client.text.put("a", "b")).rejects.toThrow("peer port, which does not serve clients");
  expect(member.log()).toContainEqual(
    expect.objectContaining({ msg: "rejected a client request at the peer port", "remote-addr": "127.0.0.1" }),
  );
});
