import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import type { AddressInfo } from "node:net";

/** Addresses by the name of their host, and servers by the name of their service. */
export type Zone = Readonly<{
  hosts?: Readonly<Record<string, string>>;
  services?: Readonly<Record<string, readonly Readonly<{ name: string; port: number; priority?: number }>[]>>;
}>;

const types = { a: 1, srv: 33 } as const;
const noSuchName = 3;

/** A name server on loopback that knows one zone, and a resolver that asks it alone. */
export async function startNameServer(zone: Zone): Promise<{ resolver: Resolver; close(): Promise<void> }> {
  const socket = createSocket("udp4");
  socket.on("message", (query, from) => socket.send(respond(query, zone), from.port, from.address));
  await new Promise<void>((resolve) => socket.bind(0, "127.0.0.1", resolve));
  const resolver = new Resolver({ timeout: 5000, tries: 2 });
  resolver.setServers([`127.0.0.1:${(socket.address() as AddressInfo).port}`]);
  return { resolver, close: () => new Promise((resolve) => socket.close(() => resolve())) };
}

/** @see RFC 1035 section 4 and RFC 2782. */
function respond(query: Buffer, zone: Zone): Buffer {
  const labels: string[] = [];
  let at = 12;
  for (let length = query.readUInt8(at); length > 0; length = query.readUInt8(at)) {
    labels.push(query.toString("latin1", at + 1, at + 1 + length));
    at += 1 + length;
  }
  const name = labels.join(".").toLowerCase();
  const type = query.readUInt16BE(at + 1);
  const address = zone.hosts?.[name];
  const servers = zone.services?.[name];
  const records: Buffer[] = [];
  if (type === types.a && address !== undefined) records.push(Buffer.from(address.split(".").map(Number)));
  for (const { name: target, port, priority = 0 } of type === types.srv ? (servers ?? []) : []) {
    records.push(Buffer.concat([...[priority, 0, port].map(twoBytes), encodeName(target)]));
  }
  const header = Buffer.from(query.subarray(0, 12));
  header.writeUInt16BE(0x8180 | (address === undefined && servers === undefined ? noSuchName : 0), 2);
  header.writeUInt16BE(records.length, 6);
  header.fill(0, 8); // the query may have had additional records
  const request = query.subarray(12, at + 5);
  // Each answer repeats the name by a pointer to the question, and may be kept for no time.
  const responses = records.flatMap((data) => [
    Buffer.from([0xc0, 12]),
    twoBytes(type),
    Buffer.from([0, 1, 0, 0, 0, 0]),
    twoBytes(data.length),
    data,
  ]);
  return Buffer.concat([header, request, ...responses]);
}

function twoBytes(value: number): Buffer {
  return Buffer.from([value >> 8, value & 0xff]);
}

function encodeName(name: string): Buffer {
  const labels = name.split(".").flatMap((label) => [Buffer.from([label.length]), Buffer.from(label)]);
  return Buffer.concat([...labels, Buffer.from([0])]);
}
