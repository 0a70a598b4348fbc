import { closeSync, writeSync } from "node:fs";
import type { JournalSocket } from "@quorate/telemetry/internal";
import { loadSystemCalls, type SystemCalls } from "./system-calls.js";
import { hasUnixDatagrams, openDatagramSocket, sendFlags, unixAddressOf } from "./unix-datagram.js";

// Constants from Linux's headers.
const [mfdCloexec, mfdAllowSealing] = [1, 2];
const [fAddSeals, allSeals] = [1033, 15];
const [solSocket, scmRights] = [1, 1];
const tooLargeCodes: readonly unknown[] = ["EMSGSIZE", "ENOBUFS"];

/**
 * Connects to the systemd journal. `send` is synchronous, and passes an entry that is too large for a datagram as a
 * memfd.
 * @throws when there is no journal at `path`.
 * @see systemd, Native Journal Protocol.
 */
export function openJournalSocket(path = "/run/systemd/journal/socket"): JournalSocket {
  if (!hasUnixDatagrams()) throw new Error("there is no systemd journal on this system");
  const system = loadSystemCalls();
  const address = unixAddressOf(path);
  const socket = openDatagramSocket(system);
  try {
    // `connect` only checks that a journal listens. Each entry still names the address, since a restarted journal has a
    // new socket.
    const probe = system.call("int connect(int socket, const void *address, uint32_t length)");
    probe(socket, address, address.length);
  } catch (error) {
    closeSync(socket);
    throw error;
  }
  const send = senderOf(system, { socket, address });
  const createMemfd = memfdCreator(system);
  return {
    send: (entry) => {
      try {
        return send(entry);
      } catch (error) {
        if (!tooLargeCodes.includes((error as NodeJS.ErrnoException).code)) throw error;
        const file = createMemfd(entry);
        try {
          return send(new Uint8Array(), file);
        } finally {
          closeSync(file);
        }
      }
    },
    close: () => closeSync(socket),
  };
}

/**
 * Returns a function that sends bytes or a descriptor. It never blocks, so that a stalled journal cannot stall the
 * member.
 */
function senderOf(
  system: SystemCalls,
  { socket, address }: Readonly<{ socket: number; address: Buffer }>,
): (bytes: Uint8Array, descriptor?: number) => boolean {
  const sendMessage = system.call("int64_t sendmsg(int socket, const void *message, int flags)");
  return (bytes, descriptor) => {
    const iovec = packUint64s([system.addressOf(bytes), BigInt(bytes.length)]);
    const control = descriptor === undefined ? undefined : controlMessageOf(descriptor);
    const message = packUint64s([
      system.addressOf(address),
      BigInt(address.length),
      control === undefined ? system.addressOf(iovec) : 0n,
      control === undefined ? 1n : 0n,
      control === undefined ? 0n : system.addressOf(control),
      BigInt(control?.length ?? 0),
      0n,
    ]);
    try {
      sendMessage(socket, message, sendFlags);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EAGAIN") return false;
      throw error;
    }
  };
}

/** On 64-bit machines, `struct iovec` and `struct msghdr` consist only of eight-byte fields. */
function packUint64s(values: readonly bigint[]): Buffer {
  const bytes = Buffer.alloc(values.length * 8);
  for (const [index, value] of values.entries()) bytes.writeBigUInt64LE(value, index * 8);
  return bytes;
}

/** `struct cmsghdr` with one descriptor behind it. */
function controlMessageOf(descriptor: number): Buffer {
  const bytes = Buffer.alloc(24);
  bytes.writeBigUInt64LE(20n, 0);
  bytes.writeInt32LE(solSocket, 8);
  bytes.writeInt32LE(scmRights, 12);
  bytes.writeInt32LE(descriptor, 16);
  return bytes;
}

/** Returns a function that writes bytes to a sealed memfd. The journal accepts only a sealed one. */
function memfdCreator(system: SystemCalls): (bytes: Uint8Array) => number {
  const create = system.call("int memfd_create(const char *name, unsigned int flags)");
  const control = system.call("int fcntl(int descriptor, int command, ...)");
  return (bytes) => {
    const file = create("quorate-log", mfdCloexec | mfdAllowSealing);
    for (let written = 0; written < bytes.length;) written += writeSync(file, bytes, written);
    control(file, fAddSeals, "int", allSeals);
    return file;
  };
}
