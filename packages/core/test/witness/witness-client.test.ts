import type { ClusterId, MemberId } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { recordName } from "../../src/witness/record-format.js";
import { WitnessClient } from "../../src/witness/witness-client.js";
import { MemoryWitness } from "../support/memory-witness.js";

const member = 1n as MemberId;
const address = { url: "s3://bucket", id: "5f".repeat(16) };
const record = (number: number) => {
  return {
    witness: address.id,
    number,
    term: 2,
    position: { term: 2, index: number },
    members: [member, 2n as MemberId],
  };
};

function build() {
  const [store, clock] = [new MemoryWitness(), new SimulatedClock()];
  const open = (cluster = 7n) =>
    new WitnessClient(address, { cluster: cluster as ClusterId, member }, 2000, {
      clock,
      openWitness: () => store.open(member),
    });
  return { store, clock, open };
}

it("finds the latest record from any known one, in few reads", async () => {
  const { store, open } = build();
  const [writer, follower] = [open(), open()];
  for (let number = 0; number <= 600; number++) {
    expect(await writer.append(record(number))).toBe(true);
    store.reads = 0;
    expect(await open().refresh()).toMatchObject(record(number));
    expect(store.reads).toBeLessThanOrEqual(3 + 4 * Math.log2(1 + number));
    if (number % 7 === 0) expect((await follower.refresh()).number).toBe(number);
  }
  expect(await open().append(record(600))).toBe(false);
});

it("refuses a store that has lost the record that it knows", async () => {
  const { store, open } = build();
  const client = open();
  for (const number of [0, 1]) await client.append(record(number));
  store.objects.delete(recordName(address.id, 1));
  await expect(client.refresh()).rejects.toThrow("000000000001.json is missing");
});

it("does not count a claim in a store that was emptied after the last read", async () => {
  const { store, open } = build();
  const client = open();
  await client.append(record(0));
  store.objects.clear();
  await expect(client.append({ ...record(1), members: [member] })).rejects.toThrow("000000000000.json is missing");
});

it("refuses a record that is cut short, misplaced or of another cluster", async () => {
  const { store, open } = build();
  await open().append(record(0));
  await expect(open(8n).refresh()).rejects.toThrow("is corrupt");
  const first = store.objects.get(recordName(address.id, 0)) as Uint8Array;
  for (const bytes of [first, first.subarray(0, 40), new Uint8Array(0)]) {
    store.objects.set(recordName(address.id, 1), bytes);
    await expect(open().refresh()).rejects.toThrow("000000000001.json is corrupt");
  }
});

it("gives up a call that hangs, and aborts it", async () => {
  const clock = new SimulatedClock();
  const signals: AbortSignal[] = [];
  const hang = (_: string, signal: AbortSignal) => new Promise<never>(() => void signals.push(signal));
  const openWitness = () => ({
    read: hang,
    create: () => Promise.resolve(true),
    replace: async () => {},
    identify: async () => [],
    close: () => {},
  });
  const client = new WitnessClient(address, { cluster: 7n as ClusterId, member }, 2000, { clock, openWitness });
  const outcome = expect(client.refresh()).rejects.toThrow("it did not respond within 2s");
  await clock.advance(2000);
  await outcome;
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
});

it("writes the released format of a record", async () => {
  const { store, clock, open } = build();
  clock.jumpWall(Date.UTC(2027, 0, 2) + 0.4 - clock.wallMs());
  await open(0xabn).append({ ...record(3), members: [0x1fn as MemberId, member] });
  expect([...store.objects].map(([name, bytes]) => [name, Buffer.from(bytes).toString()])).toEqual([
    [
      `${address.id}/000000000003.json`,
      `{"cluster":"ab","writer":"1","witness":"${address.id}","number":3,"term":2,"position":{"term":2,"index":3},"members":["1f","1"],"time":"2027-01-02T00:00:00.000Z"}\n`,
    ],
  ]);
});

it.each([{ witness: "other" }, { term: 1.5 }, { position: { term: 2 } }, { time: "never" }, { members: ["x"] }])(
  "refuses a record with %j",
  async (fields) => {
    const { store, open } = build();
    await open().append(record(0));
    const name = recordName(address.id, 0);
    const sound = JSON.parse(Buffer.from(store.objects.get(name) ?? []).toString());
    store.objects.set(name, Buffer.from(JSON.stringify({ ...sound, ...fields })));
    await expect(open().refresh()).rejects.toThrow("is corrupt");
  },
);

it("keeps the newest record that it has seen", async () => {
  const client = build().open();
  for (const number of [2, 1]) await client.append(record(number));
  expect(client.latest?.number).toBe(2);
});

it("says so if the program cannot open a store", async () => {
  const client = new WitnessClient(address, { cluster: 7n as ClusterId, member }, 2000, {
    clock: new SimulatedClock(),
  });
  await expect(client.refresh()).rejects.toThrow("no access to object stores");
  client.close();
});
