const { ClientError, createClient, prefix } = require("@quorate/client");

test("the client writes, reads, watches and fails under Jest's default configuration", async () => {
  const client = createClient({ endpoints: process.env.ENDPOINTS });
  try {
    const watch = client.text.watch(prefix("jest/"));
    await watch.ready;
    const lease = await client.leases.hold({ ttlSeconds: 60 });
    await client.bytes.put(Buffer.from("jest/a"), Uint8Array.of(49), { lease: lease.id });
    expect((await client.text.get("jest/a")).value).toBe("1");
    await lease.release();
    const types = [];
    for await (const event of watch) if (types.push(event.type) === 2) break;
    expect(types).toEqual(["put", "delete"]);
    await expect(client.text.put("a", "1", { lease: lease.id })).rejects.toBeInstanceOf(ClientError);
  } finally {
    await client.close();
  }
}, 60_000);
