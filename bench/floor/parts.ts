// What the programs that measure Node's floor share. They run in a directory with the certificates.
import { closeSync, constants, fsyncSync, openSync, readFileSync, write, writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, createServer, type TLSSocket } from "node:tls";

const tls = { ca: readFileSync("authority.crt"), cert: readFileSync("member.crt"), key: readFileSync("member.key") };
const logBytes = 16 * 2 ** 20;
const page = new Uint8Array(4096);

export const dial = (to: string | undefined): TLSSocket =>
  connect({ ...tls, host: "127.0.0.1", port: Number(to) }).setNoDelay();

export function listen(port: string | undefined, accept: (socket: TLSSocket) => void): void {
  createServer({ ...tls, noDelay: true }, accept).listen(Number(port), "127.0.0.1");
}

/** @returns a function that appends durably to a preallocated file, with one system call in Node's thread pool. */
export function openLog(port: string | undefined): (bytes: Buffer, done: () => void) => void {
  const path = `floor-${port}.log`;
  // Linux caches a large write as one unit, all of which each later sync would visit.
  const zeros = openSync(path, "w");
  for (let at = 0; at < logBytes; at += page.length) writeSync(zeros, page);
  closeSync(zeros);
  const descriptor = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
  fsyncSync(descriptor);
  let position = 0;
  return (bytes, done) => {
    write(descriptor, bytes, 0, bytes.length, position, (error) => {
      if (error !== null) throw error;
      done();
    });
    position = (position + bytes.length) % logBytes;
  };
}

/** Calls `act` at random times, `rate` times a second on average. */
export async function atRandomTimes(rate: number, act: () => void): Promise<never> {
  for (let nextMs = performance.now(); ; act()) {
    nextMs -= (1000 * Math.log(1 - Math.random())) / rate;
    await sleep(Math.max(0, nextMs - performance.now()));
  }
}
