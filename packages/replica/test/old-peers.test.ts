import { expect, it } from "vitest";
import { startLists } from "./support/list-world.js";

it("names the upgrade path for a member of version 0.3 once, and adopts no state beside it", async () => {
  await using world = await startLists((_state, name, { network }) => {
    if (name !== "c") return {};
    const receive: typeof network.receive = (receiver) =>
      network.receive({
        ...receiver,
        async answer(from, request) {
          const report = JSON.parse(Buffer.from(await receiver.answer(from, request)).toString());
          return Buffer.from(JSON.stringify({ ...report, epoch: undefined }));
        },
      });
    return { ports: { network: { ...network, receive } } };
  });
  await world.cluster.advance(10_000);
  const message = expect.stringContaining('"c" runs a version before 0.6.0; upgrade through 0.6.0 and 0.7.0');
  for (const name of ["a", "b"])
    expect(world.get(name).warnings).toMatchObject([{ code: "replica/old-peer", message }]);
  const error = await world.failure(world.get("a").replica.adoptState("b"));
  expect(error).toMatchObject({ code: "replica/adoption-failed", outcome: "not-applied", message });
});
