import { expect, it } from "vitest";
import { everything, from, nested, rpcs, text } from "../../src/index.js";
import { Simulation } from "../fake/simulation.js";

it("keeps everything that a client does within its namespace", async () => {
  const simulation = new Simulation();
  await using plain = simulation.client();
  await using client = simulation.client({ namespace: "app/" });
  const use = async () => {
    for (const key of ["app", "app0", "zoo"]) await plain.text.put(key, "outside");
    const { op, compare } = client.text;
    await using view = await client.text.view(everything);
    const lease = await client.leases.hold({ ttlSeconds: 60 });
    const lock = await client.lock("lock", { lease });
    const leadership = await client.election("boss").campaign(lease, "me");
    await client.text.register("service", "here");
    const { succeeded } = await client.txn({
      if: [compare.createRevision(text.decode(lock.key), "=", lock.revision)],
      success: [nested({ success: [op.put("a", "1")] })],
    });
    await client.transact((stm) => stm.put(client.text, "b", "2"), { lock });
    await client.call(rpcs.put, { key: Buffer.from("c") });
    await using otherLock = await plain.tryLock("lock");
    expect([succeeded, otherLock !== undefined, await plain.tryLock("app/lock")]).toEqual([true, true, undefined]);
    expect((await plain.election("app/boss").leader())?.createRevision).toBe(leadership.revision);

    const owner = lease.id.toString(16);
    const keys = ["a", "b", `boss/${owner}`, "c", `lock/${owner}`, "service"];
    const streamed: string[] = [];
    for await (const { key } of client.text.stream(from("a"))) streamed.push(key);
    expect([streamed, [...view.keys()], simulation.keys("app/")]).toEqual([
      keys,
      keys,
      keys.map((key) => `app/${key}`),
    ]);
    await Promise.all([lock.release(), leadership.resign()]);
    const { previous } = await client.text.delete(everything, { previous: true });
    expect(previous.map(({ key }) => key).sort()).toEqual(["a", "b", "c", "service"]);
    expect([await plain.text.count("app"), await plain.text.count(from("app0"))]).toEqual([1n, 3n]);
  };
  await simulation.run(use());
});
