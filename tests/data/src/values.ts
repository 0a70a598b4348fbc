import { kubernetesObject } from "./kubernetes.js";
import type { SeededRandom } from "./random.js";
import { json, logText, pem, tailLength } from "./text.js";

/** The kinds that consist of ASCII characters. */
export const textKinds = ["json", "pem", "text"] as const;
export const valueKinds = [...textKinds, "kubernetes", "random", "mixture"] as const;
export type ValueKind = (typeof valueKinds)[number];

/** A value of exactly `length` bytes. */
export function makeValue(random: SeededRandom, kind: ValueKind, length: number): Buffer {
  switch (kind) {
    case "json":
      return Buffer.from(json(random, length), "latin1");
    case "pem":
      return Buffer.from(pem(random, length), "latin1");
    case "text":
      return Buffer.from(logText(random, length), "latin1");
    case "kubernetes":
      return kubernetesObject(random, length);
    case "random":
      return random.bytes(length);
    case "mixture":
      return mixture(random, length);
  }
}

/** Pieces of the other kinds, runs of one byte and copies of earlier pieces, so that any compression ratio occurs. */
function mixture(random: SeededRandom, length: number): Buffer {
  const value = Buffer.alloc(length);
  const end = length - Math.min(length, tailLength(random));
  for (let at = 0, size = 0; at < end; at += size) {
    size = Math.min(end - at, random.int(1, length));
    const chunk = random.pick(["run", "copy", "random", "random", "json", "pem", "text"] as const);
    if (chunk === "run") value.fill(random.pick([0, 0x20, 0xff]), at, at + size);
    else if (chunk === "copy" && at > 0) value.fill(Buffer.from(value.subarray(0, at)), at, at + size);
    else value.set(makeValue(random, chunk === "copy" ? "random" : chunk, size), at);
  }
  value.set(random.bytes(length - end), end);
  return value;
}
