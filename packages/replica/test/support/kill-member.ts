// Started by kill.test.ts: a member whose machine appends to a list. It serves requests from its parent.
import { openReplica, type ReplicaError } from "@quorate/replica";

export type Call = { id: number; kind: "append" | "length" | "list" };
export type Response = { id: number; value?: unknown; outcome?: string; isLeader: boolean };

let list: number[] = [];
const replica = await openReplica({
  ...JSON.parse(process.argv[2] as string),
  machine: {
    apply: (id: number) => list.push(id),
    snapshotStream: () => list,
    async restoreStream(ids: AsyncIterable<number>) {
      list = [];
      for await (const id of ids) list.push(id);
    },
  },
});
process.on("disconnect", () => process.exit());
process.on("message", async ({ id, kind }: Call) => {
  const request =
    kind === "append" ? replica.propose(id) : replica.read(() => (kind === "list" ? [...list] : list.length));
  const response = await request.then(
    (value) => ({ value }),
    ({ outcome }: ReplicaError) => ({ outcome }),
  );
  process.send?.({ id, ...response, isLeader: replica.isLeader } satisfies Response);
});
process.send?.("open");
