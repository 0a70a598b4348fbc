import { closeSync } from "node:fs";
import { endianness, platform } from "node:os";
import type { SystemCalls } from "./system-calls.js";

// Constants from Linux's headers.
const [afUnix, sockDgram, sockCloexec] = [1, 2, 0o2000000];
const [msgDontwait, msgNosignal] = [0x40, 0x4000];

/** Flags for sending that neither block nor raise SIGPIPE. */
export const sendFlags = msgDontwait | msgNosignal;

/** Whether the constants and structures here are those of this system. */
export function hasUnixDatagrams(): boolean {
  return platform() === "linux" && endianness() === "LE";
}

/** Opens a Unix datagram socket, which Node cannot do. @returns its descriptor. */
export function openDatagramSocket(system: SystemCalls): number {
  return system.call("int socket(int family, int type, int protocol)")(afUnix, sockDgram | sockCloexec, 0);
}

/** `struct sockaddr_un`. A leading `@` stands for the abstract namespace, where a name has no final zero. */
export function unixAddressOf(path: string): Buffer {
  const family = Buffer.alloc(2);
  family.writeUInt16LE(afUnix);
  return Buffer.concat([family, Buffer.from(path.startsWith("@") ? `\0${path.slice(1)}` : `${path}\0`)]);
}

/** Sends one datagram without waiting. @throws with the system's code, EAGAIN when the receiver's queue is full. */
export function sendDatagram(system: SystemCalls, path: string, bytes: Uint8Array): void {
  const send = system.call(
    "int64_t sendto(int socket, const void *bytes, size_t length, int flags, const void *address, uint32_t addressLength)",
  );
  const address = unixAddressOf(path);
  const socket = openDatagramSocket(system);
  try {
    send(socket, bytes, bytes.length, sendFlags, address, address.length);
  } finally {
    closeSync(socket);
  }
}
