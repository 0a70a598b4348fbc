import { crc32 } from "node:zlib";
import type { DiskFile } from "@quorate/common";
import { nextIteration, type Ports } from "./ports.js";
import { ReplicaError } from "./replica-error.js";

/** A synced file of records, each preceded by its length in four bytes. */
export type SnapshotFile = Readonly<{ name: string; sizeBytes: number; checksum: number }>;

type FilePorts = Pick<Ports, "disk" | "random" | "turn">;

/** Reading and writing yield to the event loop after each chunk. */
const chunkBytes = 256 * 1024;
const namePattern = /^[0-9a-f]{16}\.snapshot$/;

/**
 * The directory of snapshot files. Only the file that the WAL's last snapshot record names is in use; all others are
 * leftovers.
 */
export class SnapshotFiles {
  readonly #directory: string;
  readonly #ports: FilePorts;

  constructor(directory: string, ports: FilePorts) {
    this.#directory = directory;
    this.#ports = ports;
  }

  list(): readonly string[] {
    const { disk } = this.#ports;
    return disk.exists(this.#directory) ? disk.list(this.#directory).filter((name) => namePattern.test(name)) : [];
  }

  create(): SnapshotWriter {
    const name = `${Buffer.from(this.#ports.random.bytes(8)).toString("hex")}.snapshot`;
    return new SnapshotWriter(this.#directory, name, this.#ports);
  }

  open(file: SnapshotFile): SnapshotReader {
    return new SnapshotReader(`${this.#directory}/${file.name}`, file, this.#ports);
  }

  remove(name: string): void {
    removeLeftover(`${this.#directory}/${name}`, this.#ports);
  }
}

function removeLeftover(path: string, { disk }: FilePorts): void {
  try {
    disk.remove(path);
  } catch {
    // The next start tries again.
  }
}

export class SnapshotWriter {
  readonly #directory: string;
  readonly #name: string;
  readonly #ports: FilePorts;
  readonly #file: DiskFile;
  #parts: Uint8Array[] = [];
  #partsBytes = 0;
  #sizeBytes = 0;
  #checksum = 0;
  #isOpen = true;

  constructor(directory: string, name: string, ports: FilePorts) {
    this.#directory = directory;
    this.#name = name;
    this.#ports = ports;
    this.#file = ports.disk.open(`${directory}/${name}`, "create");
  }

  /** Like `write`, but prefixes the record with its length. */
  writeRecord(record: Uint8Array): Promise<void> | undefined {
    const length = Buffer.allocUnsafe(4);
    length.writeUInt32BE(record.length);
    this.#parts.push(length);
    this.#partsBytes += length.length;
    return this.write(record);
  }

  /** Buffers the bytes. After writing a full chunk, it returns a promise that yields to the event loop. */
  write(bytes: Uint8Array): Promise<void> | undefined {
    this.#parts.push(bytes);
    this.#partsBytes += bytes.length;
    if (this.#partsBytes < chunkBytes) return undefined;
    this.#flush();
    return nextIteration(this.#ports);
  }

  async finish(): Promise<SnapshotFile> {
    this.#flush();
    await new Promise<void>((resolve, reject) => this.#file.sync((error) => (error ? reject(error) : resolve())));
    this.#close();
    this.#ports.disk.syncDirectory(this.#directory);
    return { name: this.#name, sizeBytes: this.#sizeBytes, checksum: this.#checksum };
  }

  discard(): void {
    this.#close();
    removeLeftover(`${this.#directory}/${this.#name}`, this.#ports);
  }

  #flush(): void {
    const bytes = Buffer.concat(this.#parts);
    if (bytes.length === 0) return;
    this.#parts = [];
    this.#partsBytes = 0;
    this.#file.write(this.#sizeBytes, [bytes]);
    this.#sizeBytes += bytes.length;
    this.#checksum = crc32(bytes, this.#checksum);
  }

  #close(): void {
    if (this.#isOpen) this.#file.close();
    this.#isOpen = false;
  }
}

/** An open snapshot file. It stays readable after a newer one has replaced it. */
export class SnapshotReader {
  readonly #path: string;
  readonly #expected: SnapshotFile;
  readonly #ports: FilePorts;
  readonly #file: DiskFile;

  constructor(path: string, expected: SnapshotFile, ports: FilePorts) {
    this.#path = path;
    this.#expected = expected;
    this.#ports = ports;
    if (!ports.disk.exists(path)) throw this.#corrupt("is missing");
    this.#file = ports.disk.open(path, "read");
  }

  /** @throws ReplicaError "replica/data-lost" at the end, if the checksum is wrong. */
  async *chunks(): AsyncIterable<Uint8Array> {
    let checksum = 0;
    for (let position = 0; position < this.#expected.sizeBytes; position += chunkBytes) {
      const chunk = await this.#read(position, chunkBytes);
      checksum = crc32(chunk, checksum);
      yield chunk;
    }
    if (checksum !== this.#expected.checksum) throw this.#corrupt("has a wrong checksum");
  }

  /** The records, which can be trusted once `chunks` has been read to its end. */
  async *records(): AsyncIterable<Uint8Array> {
    for (let position = 0, wanted = chunkBytes; position < this.#expected.sizeBytes;) {
      const chunk = await this.#read(position, wanted);
      wanted = chunkBytes;
      for (let at = 0; at + 4 <= chunk.length;) {
        const length = 4 + chunk.readUInt32BE(at);
        if (at + length > chunk.length) {
          wanted = Math.max(chunkBytes, length);
          break;
        }
        yield chunk.subarray(at + 4, at + length);
        at += length;
        position += length;
      }
    }
  }

  close(): void {
    this.#file.close();
  }

  async #read(position: number, wanted: number): Promise<Buffer> {
    const length = Math.min(wanted, this.#expected.sizeBytes - position);
    const bytes = this.#file.read(position, length);
    if (bytes.length < length) throw this.#corrupt("is truncated");
    await nextIteration(this.#ports);
    return Buffer.from(bytes.buffer, bytes.byteOffset, length);
  }

  #corrupt(problem: string): ReplicaError {
    return new ReplicaError("replica/data-lost", `the snapshot ${this.#path} ${problem}; replace this member`);
  }
}
