// Leases that are kept alive over a few streams, each three times in its time to live, as clients do. Their work is renewals, as many as go.
import { setTimeout as sleep } from "node:timers/promises";
import { grantMessage, leaseMessage, StreamConnection } from "../load/stream.mjs";
import { readNumber, visitFields } from "../load/wire.mjs";
import { inRotation, inTurns, rateOf } from "./crowd.mjs";

const streams = 10;
const ttlSeconds = 60;
const ttlField = 3;
const inflight = 400;
const idOf = (i) => 7_000_000_000_000_000_000n + BigInt(i);

async function open({ port }) {
  let size = 0;
  let renewed = 0;
  let lost;
  let onRenewed = () => {};
  const connections = await Promise.all(Array.from({ length: streams }, () => StreamConnection.open(port)));
  const calls = connections.map((connection, i) => {
    connection.onLost((error) => {
      lost ??= error;
    });
    const call = connection.call("/etcdserverpb.Lease/LeaseKeepAlive");
    call.onMessage = (bytes, from, end) => {
      let ttl = 0;
      visitFields(bytes, from, end, (number, at) => {
        if (number === ttlField) ttl = readNumber(bytes, at);
      });
      if (ttl === 0) lost ??= new Error("a lease ended although it was renewed");
      renewed++;
      onRenewed(i);
    };
    return call;
  });
  const renew = (i) => calls[i % streams].send(leaseMessage(idOf(i)));
  let alive = { end() {} };
  return {
    async growTo(next) {
      // A million grants can take longer than the TTL, so renewals must not wait for the last one.
      const granted = new Uint8Array(next).fill(1, 0, size);
      alive.end();
      alive = inRotation({ count: next, everySeconds: ttlSeconds / 3 }, (i) => granted[i] && renew(i));
      await inTurns({ from: size, to: next, atOnce: inflight }, async (i) => {
        await connections[i % streams].unary("/etcdserverpb.Lease/LeaseGrant", grantMessage(idOf(i), ttlSeconds));
        granted[i] = 1;
      });
      size = next;
    },
    idle: () => ({ end() {} }), // they are renewed all the time
    work: (seconds) =>
      rateOf(
        () => renewed,
        async () => {
          let turn = 0;
          const next = (stream) => renew((turn++ * streams + stream) % size);
          onRenewed = next;
          for (let i = 0; i < inflight; i++) next(i % streams);
          await sleep(seconds * 1000);
          onRenewed = () => {};
          if (lost !== undefined) throw lost;
        },
      ),
    close() {
      alive.end();
      for (const connection of connections) connection.close();
    },
  };
}

export const leases = {
  id: "leases",
  name: "leases",
  unit: "renewals/s",
  sizes: [10_000, 100_000, 1_000_000],
  diskBytesEach: 1000,
  open,
};
