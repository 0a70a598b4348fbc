// A writer that remembers what was acknowledged. Each key is written once, so no later write can hide a lost one.
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { between, type Client, prefix } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";

const everyMs = 100;
/** So many of the first keys stay to the end, and so many of the latest at any time. */
const keptCount = 300;
const folder = "/ledger/";

const keyOf = (serial: number): Buffer => Buffer.from(folder + String(serial).padStart(8, "0"));

export class Ledger implements AsyncDisposable {
  acknowledged = 0;
  failed = 0;
  readonly #client: Client;
  /** The checksums of acknowledged values, by serial number. */
  readonly #expected = new Map<number, string>();
  readonly #writing: Promise<void>;
  #verifiedSerial = 0;
  #isStopped = false;

  constructor(client: Client) {
    this.#client = client;
    this.#writing = this.#write();
  }

  /** @throws if the member behind `reader` lacks a write that was acknowledged before this call. */
  async verify(reader: Client, name: string): Promise<void> {
    const expected = [...this.#expected];
    const found = new Map<string, string>();
    for await (const { key, value } of reader.bytes.stream(prefix(Buffer.from(folder)))) {
      found.set(String(Buffer.from(key)), hash("sha256", value));
    }
    const lost = expected
      .filter(([serial, sum]) => found.get(String(keyOf(serial))) !== sum)
      .map(([serial]) => keyOf(serial));
    assert.ok(lost.length === 0, `${name} has lost ${lost.length} acknowledged writes, first ${lost[0]}`);
    this.#verifiedSerial = expected.at(-1)?.[0] ?? 0;
  }

  /** Deletes older keys that have been verified, so that the amount of data stays level. */
  async trim(): Promise<void> {
    const end = this.#verifiedSerial - keptCount;
    if (end <= keptCount) return;
    for (const serial of this.#expected.keys()) if (serial >= keptCount && serial < end) this.#expected.delete(serial);
    await this.#client.bytes.delete(between(keyOf(keptCount), keyOf(end))).catch(() => this.failed++);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#writing;
  }

  async #write(): Promise<void> {
    const data = new DataGenerator("soak");
    for (let serial = 0; !this.#isStopped; serial++) {
      const pause = sleep(everyMs);
      const value = data.value({ bytes: data.int(100, 14_000) });
      try {
        await this.#client.bytes.put(keyOf(serial), value);
        this.#expected.set(serial, hash("sha256", value));
        this.acknowledged++;
      } catch {
        this.failed++; // It may or may not have been applied.
      }
      await pause;
    }
  }
}
