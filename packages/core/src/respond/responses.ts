import { assert, type Revision, type Steps } from "@quorate/common";
import { type Fault, lengthOf, publicError, type DeferredResponse, ResponseWriter } from "@quorate/state-machine";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import { messageBytesMax } from "../contract/core-options.js";
import type { WorkAccount } from "../schedule/scheduler.js";
import { operationsCostlyFrom, type PacedJob, type ResponsePacer } from "./pacer.js";
import type { ResponseMemory } from "./response-memory.js";
import type { SpillFile, SpillRequest } from "./spill-file.js";

/** A response to a unary call, which `body` encodes from a snapshot of the store. */
export type Response = Readonly<{
  serial: number;
  /** The client and request to which the time for encoding it is charged. */
  account: WorkAccount;
  body: DeferredResponse;
  /** The request has changed the store, so no error may suggest that it was rejected. */
  isApplied: boolean;
  /**
   * Called once, when the first pass over the response has finished or failed.
   * @returns an error if the response must not be sent after all.
   */
  onFirstPassEnd?: ((fault: Fault | undefined) => Fault | undefined) | undefined;
}>;

export type ResponseDependencies = Readonly<{
  requests: PendingRequests;
  memory: ResponseMemory;
  pacer: ResponsePacer;
}>;

/**
 * The threads that read long ranges can measure one without its values. A range with more chunks than this arrives
 * sooner if it is only measured first, and then sent while it is read.
 */
const bufferedChunksMax = 64;

/**
 * Sends a response of any size. gRPC needs a message's length before its first byte, so a first pass encodes the
 * response in steps, and buffers it while there is memory. A response that does not fit is only measured, and a second
 * pass encodes it again from the same snapshot as the client reads. If that delays a compaction, the rest is written
 * to a spill file, and sent from there.
 */
export function respond(parts: ResponseDependencies, response: Response): void {
  parts.pacer.run(new ResponseJob(parts, response));
}

class ResponseJob implements PacedJob, RequestOwner {
  readonly account: WorkAccount;
  readonly isAbandonable = true;
  /** It holds megabytes between its steps, so it needs one of a few admission slots. Losing its slot suspends it. */
  isCostly: boolean;
  /** The transaction's operations. It stays 0 for a response that completes in its first step, as most do. */
  operations = 0;
  suspensions = 0;
  readonly #dependencies: ResponseDependencies;
  readonly #response: Omit<Response, "body" | "account">;
  /** Undefined once nothing more has to be read. */
  #body: DeferredResponse | undefined;
  #writer = new ResponseWriter();
  #steps: Steps<Fault | undefined> | undefined;
  /** Undefined until the response has been measured. */
  #remainingBytes: number | undefined;
  /** The unsent parts of a buffered response, in reverse order. */
  #bufferedParts: Uint8Array[] = [];
  /** The bytes that it keeps in memory, as counted in `ResponseMemory`. */
  #heldBytes = 0;
  #isFirstPassEnded = false;
  #sentBytes = 0;
  /** After a suspension: bytes that are written again, and were sent before. */
  #repeatedBytes = 0;
  /** The API layer has requested a chunk that has not been sent yet. */
  #isPulled = false;
  #spill: { readonly file: SpillFile; phase: "opening" | "refused" | "writing" | "reading" } | undefined;

  constructor(dependencies: ResponseDependencies, { serial, account, isApplied, onFirstPassEnd, body }: Response) {
    this.account = account;
    this.#dependencies = dependencies;
    this.#response = { serial, isApplied, onFirstPassEnd };
    this.#body = body;
    this.isCostly = (body.operations ?? 0) > operationsCostlyFrom;
  }

  get oldestRevision(): Revision | undefined {
    return this.#body?.snapshot.oldestRevision;
  }

  get isRejectable(): boolean {
    return !this.#response.isApplied && this.#sentBytes === 0;
  }

  step(): void {
    // `wait` is set if the last step ended because it needs data from a reading thread. The pacer makes a step that
    // `sends` wait for memory too.
    const { wait } = this.#writer;
    this.#writer.wait = undefined;
    if (wait !== undefined)
      this.#dependencies.pacer.scheduleAfter(wait, this, { sends: this.#remainingBytes !== undefined });
    else if (this.#remainingBytes === undefined) this.#measure();
    else if (this.#body !== undefined) this.#sendNext();
    else if (this.#bufferedParts.length === 0 && this.#spill !== undefined) this.#readSpilled(this.#spill.file);
    else this.#sendBuffered();
  }

  pull(): void {
    this.#isPulled = true;
    if (this.#spill?.phase !== "writing") this.#dependencies.pacer.schedule(this, { sends: true });
  }

  spill(open: (request: SpillRequest) => SpillFile): boolean {
    if (this.#remainingBytes === undefined) return false;
    if (this.#spill !== undefined) return this.#spill.phase !== "refused";
    const file = open({
      bytes: this.#remainingBytes,
      cancel: ({ fault }) => this.#spill && this.abort(fault),
    });
    this.#spill = { file, phase: "opening" };
    void file.opened.then((isOpen) => {
      if (this.#spill === undefined) return;
      this.#spill.phase = isOpen ? "writing" : "refused";
      if (isOpen && !this.#isPulled) this.#dependencies.pacer.schedule(this, { sends: false });
    });
    return true;
  }

  suspend(): void {
    if (this.#body === undefined) return;
    if (this.#sentBytes > 0) this.suspensions++;
    this.#repeatedBytes = this.#sentBytes;
    this.#rewind(new ResponseWriter(this.#writer));
  }

  /** The request timeout is ignored, because each step makes progress. Only the caller's deadline applies. */
  timeOut(): void {}

  cancel(): void {
    this.#release();
    this.#endFirstPass({ code: "server/deadline" });
  }

  abort(fault: Fault): void {
    const { serial, isApplied } = this.#response;
    this.#release();
    this.#endFirstPass(fault);
    const reported: Fault = isApplied ? { code: "server/response-lost", reason: publicError(fault).message } : fault;
    this.#dependencies.requests.fail(serial, reported);
  }

  /** Runs one step of the first pass. */
  #measure(): void {
    const { requests, memory, pacer } = this.#dependencies;
    const { serial } = this.#response;
    if (!pacer.acquireSlot(this)) return this.#startLater();
    const writer = this.#writer;
    const { sortBytes } = memory;
    const step = this.#next();
    this.isCostly ||= memory.sortBytes > sortBytes;
    if (writer.length > messageBytesMax) return this.abort({ code: "server/answer-too-large" });
    if (step.done === true) {
      const fault = step.value ?? this.#endFirstPass(undefined);
      if (fault !== undefined) return this.abort(fault);
      this.#setHeldBytes(0);
      if (writer.isBuffering && memory.maySendAtOnce(writer.length)) {
        this.#release();
        return requests.respond(serial, writer.take());
      }
    }
    this.operations = this.#body?.operations ?? 0;
    if (step.done !== true && !pacer.acquireSlot(this)) return this.#startLater();
    if (writer.isBuffering && !this.#mayKeep(step.done === true)) writer.stopBuffering();
    this.#setHeldBytes(writer.isBuffering ? writer.length : 0);
    requests.register(serial, this);
    if (step.done !== true) return pacer.schedule(this, { sends: false });
    this.#remainingBytes = writer.length;
    if (writer.isBuffering) {
      this.#bufferedParts = writer.take().reverse();
      this.#endReading();
    } else {
      this.suspend();
      pacer.releaseSlot(this);
    }
    this.#send([]); // This announces the length. The API layer pulls the first chunk when the connection can take it.
  }

  /** Whether the first pass may keep buffering what it has encoded. */
  #mayKeep(isComplete: boolean): boolean {
    const { memory } = this.#dependencies;
    const { length, expectedLength, wait } = this.#writer;
    if (isComplete) return memory.mayKeep(length, this.#heldBytes);
    const isPlainFetch = wait !== undefined && this.operations === 0 && !this.#response.isApplied;
    if (isPlainFetch && expectedLength - length > bufferedChunksMax * memory.bounds.chunkBytes) return false;
    return memory.mayKeep(expectedLength, this.#heldBytes);
  }

  /** Discards the work so far, to start again when the job gets an admission slot. */
  #startLater(): void {
    this.#rewind(new ResponseWriter());
    this.#setHeldBytes(0);
    this.#dependencies.requests.register(this.#response.serial, this);
    this.#dependencies.pacer.schedule(this, { sends: false });
  }

  #rewind(writer: ResponseWriter): void {
    this.#steps?.return(undefined);
    this.#steps = undefined;
    this.#writer = writer;
    this.#body?.release?.();
  }

  #sendBuffered(): void {
    const { chunkBytes } = this.#dependencies.memory.bounds;
    const chunk: Uint8Array[] = [];
    let bytes = 0;
    while (this.#bufferedParts.length > 0 && bytes < chunkBytes) {
      const part = this.#bufferedParts.pop() as Uint8Array;
      chunk.push(part);
      bytes += part.length;
    }
    this.#setHeldBytes(this.#heldBytes - bytes);
    this.#send(chunk);
  }

  /** Runs one step of the second pass, and sends its bytes or appends them to the spill file. */
  #sendNext(): void {
    const step = this.#next();
    const chunk = this.#withoutRepeated(this.#writer.take());
    const spill = this.#spill?.phase === "writing" ? this.#spill : undefined;
    const remainingBytes = (this.#remainingBytes as number) - (spill?.file.writtenBytes ?? 0) - lengthOf(chunk);
    assert(step.done === true ? remainingBytes === 0 : remainingBytes >= 0, "a snapshot gives the same response twice");
    if (chunk.length === 0) return this.#dependencies.pacer.schedule(this, { sends: spill === undefined });
    if (spill === undefined) return this.#send(chunk);
    this.#setHeldBytes(lengthOf(chunk));
    this.#dependencies.memory.allocated(this.#heldBytes);
    this.#awaitFile(spill.file.append(chunk, { isLast: remainingBytes === 0 }), () => {
      this.#setHeldBytes(0);
      if (remainingBytes > 0) return;
      this.#endReading();
      this.#writer.wait = undefined;
      spill.phase = "reading";
    });
  }

  #readSpilled(file: SpillFile): void {
    if (!this.#isPulled) return this.#dependencies.pacer.awaitClient(this);
    this.#awaitFile(file.read(), (chunk) => {
      this.#bufferedParts = [chunk];
      this.#setHeldBytes(chunk.length);
      this.#dependencies.memory.allocated(chunk.length);
    });
  }

  /** Calls `done` with the result of a file operation, and then schedules the next step. */
  #awaitFile<Result>(work: Promise<Result>, done: (result: Result) => void): void {
    const wait = (resume: () => void): void =>
      void work.then(
        (result) => {
          if (this.#spill !== undefined) done(result);
          resume();
        },
        (error: Error) =>
          this.#spill &&
          this.abort({ code: "mvcc/io", path: "", reason: `the spill file of the response failed: ${error.message}` }),
      );
    this.#dependencies.pacer.scheduleAfter(wait, this, { sends: false });
  }

  #withoutRepeated(parts: Uint8Array[]): Uint8Array[] {
    if (this.#repeatedBytes === 0) return parts;
    return parts.flatMap((part) => {
      const skipped = Math.min(part.length, this.#repeatedBytes);
      this.#repeatedBytes -= skipped;
      return skipped === part.length ? [] : [part.subarray(skipped)];
    });
  }

  #send(chunk: readonly Uint8Array[]): void {
    const { requests, pacer } = this.#dependencies;
    const remainingBytes = (this.#remainingBytes as number) - lengthOf(chunk);
    assert(remainingBytes >= 0, "a snapshot gives the same response twice");
    this.#sentBytes += (this.#remainingBytes as number) - remainingBytes;
    this.#remainingBytes = remainingBytes;
    this.#isPulled = false;
    if (remainingBytes === 0) this.#release();
    else pacer.awaitClient(this);
    // This comes last, because the API layer may pull the next chunk before it returns.
    requests.respondChunk(this.#response.serial, chunk, remainingBytes);
  }

  #next(): IteratorResult<undefined, Fault | undefined> {
    try {
      this.#steps ??= (this.#body as DeferredResponse).write(this.#writer);
      return this.#steps.next();
    } finally {
      this.#writer.endStep();
    }
  }

  #endFirstPass(fault: Fault | undefined): Fault | undefined {
    if (this.#isFirstPassEnded) return undefined;
    this.#isFirstPassEnded = true;
    return this.#response.onFirstPassEnd?.(fault);
  }

  #setHeldBytes(bytes: number): void {
    this.#dependencies.memory.heldBytes += bytes - this.#heldBytes;
    this.#heldBytes = bytes;
  }

  #endReading(): void {
    this.#steps?.return(undefined);
    this.#steps = undefined;
    this.#body?.snapshot.close();
    this.#body = undefined;
    this.#dependencies.pacer.releaseRevision(this);
    if (this.isCostly || this.operations > 0) this.#dependencies.pacer.releaseSlot(this);
    this.isCostly = false;
    this.operations = 0;
  }

  #release(): void {
    this.#dependencies.pacer.forget(this);
    this.#spill?.file.close();
    this.#spill = undefined;
    this.#endReading();
    this.#setHeldBytes(0);
  }
}
