// The client's view, registration and namespace against Quorate and etcd, across a restore of the data directory.
// That keeps the cluster's ID, and the revision has passed the view's by the time that the client connects again.
import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { createClient, everything, json, text } from "@quorate/client";
import { MemberProcess, memberBinary, until } from "@quorate/tests-harness";

for (const binary of [memberBinary(), process.env.PEER_ETCD ?? "/usr/bin/etcd"]) {
  test(`a view and a registration follow a restore of ${binary}`, { timeout: 120_000 }, async () => {
    await using member = await MemberProcess.launch({ binary });
    const [data, backup] = [join(member.directory, "data"), join(member.directory, "backup")];
    const connect = (endpoints: string) => createClient({ endpoints, namespace: "app/", retryWrites: "always" });
    await using client = connect(member.clientUrl);
    const values = client.keyspace({ key: text, value: json() });
    await values.put("kept", 1);
    await using view = await values.view(everything);
    const shows = (expected: object) =>
      until(`the view to show ${JSON.stringify(expected)}`, () => {
        assert.deepEqual([view.isConnected, Object.fromEntries(view)], [true, expected]);
        return true;
      });

    await member.stop();
    cpSync(data, backup, { recursive: true });
    member.start();
    await using registration = await values.register("service", "first", { ttlSeconds: 5 });
    await registration.update("second");
    await client.txn({ success: [values.op.put("lost", 2), client.text.op.put("bad", "{")] });
    await shows({ kept: 1, lost: 2, service: "second" });
    assert.equal(view.errors.length, 1);

    await member.stop();
    rmSync(data, { recursive: true });
    cpSync(backup, data, { recursive: true });
    {
      // On another port, so that the client does not see these writes happen.
      await using hidden = await MemberProcess.launch({
        binary,
        peerPort: member.peerPort,
        flags: [`--data-dir=${data}`],
      });
      await using writer = connect(hidden.clientUrl);
      while ((await writer.text.put("new", "3")).header.revision <= view.revision);
      await hidden.stop();
    }
    member.start();
    await shows({ kept: 1, new: 3, service: "second" });

    await using plain = createClient({ endpoints: member.clientUrl });
    await using lock = await client.lock("lock");
    assert.equal(await plain.tryLock("app/lock"), undefined);
    await lock.release();
    await registration.release();
    const { entries } = await plain.text.read(everything);
    assert.deepEqual(
      entries.map(({ key }) => key),
      ["app/kept", "app/new"],
    );
    await shows({ kept: 1, new: 3 });
  });
}
