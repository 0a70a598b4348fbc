import { assert, type Revision, type Steps } from "@quorate/common";
import { type ErrorDetail, lengthOf, publicError, type DeferredResponse, ResponseWriter } from "@quorate/state-machine";
import type { RequestOwner, Requests } from "../contract/requests.js";
import { messageBytesMax } from "../contract/core-options.js";
import type { Account } from "../schedule/scheduler.js";
import { operationsCostlyFrom, type PacedJob, type Pacer } from "./pacer.js";
import type { ResponseMemory } from "./response-memory.js";
import type { SpillFile, SpillRequest } from "./spill-file.js";

/** A response to a unary call, which `body` encodes from a snapshot of the store. */
export type Response = Readonly<{
  serial: number;
  account: Account;
  body: DeferredResponse;
  /** The request has changed the store, so no error may suggest that it was rejected. */
  isApplied: boolean;
  /**
   * Called once, when the first pass over the response has finished or failed.
   * @returns an error if the response must not be sent after all.
   */
  read?: ((fault: ErrorDetail | undefined) => ErrorDetail | undefined) | undefined;
}>;

export type ResponseParts = Readonly<{ requests: Requests; memory: ResponseMemory; pacer: Pacer }>;

/**
 * Reader threads can measure a range without its values. A range with more chunks arrives sooner if it is only measured
 * first, and then sent while it is read.
 */
const keptPiecesMax = 64;

/**
 * Sends a response of any size. gRPC needs a message's length before its first byte, so a first pass encodes the
 * response in steps, and buffers it while there is memory. A response that does not fit is only measured, and a second
 * pass encodes it again from the same snapshot as the client reads. If that delays a compaction, the rest is written
 * to a spill file, and sent from there.
 */
export function respond(parts: ResponseParts, response: Response): void {
  parts.pacer.run(new ResponseJob(parts, response));
}

class ResponseJob implements PacedJob, RequestOwner {
  readonly account: Account;
  readonly isAbandonable = true;
  isCostly: boolean;
  /** The transaction's operations. It stays 0 for a response that completes in its first step, as most do. */
  operations = 0;
  suspensions = 0;
  readonly #parts: ResponseParts;
  readonly #response: Omit<Response, "body" | "account">;
  /** Undefined once nothing more has to be read. */
  #body: DeferredResponse | undefined;
  #writer = new ResponseWriter();
  #steps: Steps<ErrorDetail | undefined> | undefined;
  /** Undefined until the response has been measured. */
  #restBytes: number | undefined;
  /** The unsent parts of a buffered response, in reverse order. */
  #kept: Uint8Array[] = [];
  #heldBytes = 0;
  #isRead = false;
  #sentBytes = 0;
  /** After a suspension: bytes that are written again, and were sent before. */
  #repeatedBytes = 0;
  /** The API layer has requested a chunk that has not been sent yet. */
  #isPulled = false;
  #spill: { readonly file: SpillFile; phase: "opening" | "refused" | "writing" | "reading" } | undefined;

  constructor(parts: ResponseParts, { serial, account, isApplied, read, body }: Response) {
    this.account = account;
    this.#parts = parts;
    this.#response = { serial, isApplied, read };
    this.#body = body;
    this.isCostly = (body.operations ?? 0) > operationsCostlyFrom;
  }

  get oldestRevision(): Revision | undefined {
    return this.#body?.snapshot.oldestRevision;
  }

  get isRefusable(): boolean {
    return !this.#response.isApplied && this.#sentBytes === 0;
  }

  step(): void {
    const { wait } = this.#writer;
    this.#writer.wait = undefined;
    if (wait !== undefined) this.#parts.pacer.scheduleAfter(wait, this, { sends: this.#restBytes !== undefined });
    else if (this.#restBytes === undefined) this.#measure();
    else if (this.#body !== undefined) this.#sendNext();
    else if (this.#kept.length === 0 && this.#spill !== undefined) this.#readSpilled(this.#spill.file);
    else this.#sendKept();
  }

  pull(): void {
    this.#isPulled = true;
    if (this.#spill?.phase !== "writing") this.#parts.pacer.schedule(this, { sends: true });
  }

  spill(open: (request: SpillRequest) => SpillFile): boolean {
    if (this.#restBytes === undefined) return false;
    if (this.#spill !== undefined) return this.#spill.phase !== "refused";
    const file = open({ bytes: this.#restBytes, cancel: ({ fault }) => this.#spill && this.abort(fault) });
    this.#spill = { file, phase: "opening" };
    void file.opened.then((isOpen) => {
      if (this.#spill === undefined) return;
      this.#spill.phase = isOpen ? "writing" : "refused";
      if (isOpen && !this.#isPulled) this.#parts.pacer.schedule(this, { sends: false });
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
  giveUp(): void {}

  cancel(): void {
    this.#release();
    this.#noteRead({ code: "server/deadline" });
  }

  abort(fault: ErrorDetail): void {
    const { serial, isApplied } = this.#response;
    this.#release();
    this.#noteRead(fault);
    const told: ErrorDetail = isApplied ? { code: "server/response-lost", reason: publicError(fault).message } : fault;
    this.#parts.requests.fail(serial, told);
  }

  #measure(): void {
    const { requests, memory, pacer } = this.#parts;
    const { serial } = this.#response;
    if (!pacer.mayGoOn(this)) return this.#startLater();
    const writer = this.#writer;
    const { sortBytes } = memory;
    const step = this.#next();
    this.isCostly ||= memory.sortBytes > sortBytes;
    if (writer.length > messageBytesMax) return this.abort({ code: "server/answer-too-large" });
    if (step.done === true) {
      const fault = step.value ?? this.#noteRead(undefined);
      if (fault !== undefined) return this.abort(fault);
      this.#hold(0);
      if (writer.isBuffering && memory.maySendWhole(writer.length)) {
        this.#release();
        return requests.reply(serial, writer.take());
      }
    }
    this.operations = this.#body?.operations ?? 0;
    if (step.done !== true && !pacer.mayGoOn(this)) return this.#startLater();
    if (writer.isBuffering && !this.#mayKeep(step.done === true)) writer.stopBuffering();
    this.#hold(writer.isBuffering ? writer.length : 0);
    requests.enter(serial, this);
    if (step.done !== true) return pacer.schedule(this, { sends: false });
    this.#restBytes = writer.length;
    if (writer.isBuffering) {
      this.#kept = writer.take().reverse();
      this.#endReading();
    } else {
      this.suspend();
      pacer.leavePlace(this);
    }
    this.#send([]); // This announces the length. The API layer pulls the first chunk when the connection can take it.
  }

  #mayKeep(isComplete: boolean): boolean {
    const { memory } = this.#parts;
    const { length, expectedLength, wait } = this.#writer;
    if (isComplete) return memory.mayKeep(length, this.#heldBytes);
    const isPlainFetch = wait !== undefined && this.operations === 0 && !this.#response.isApplied;
    if (isPlainFetch && expectedLength - length > keptPiecesMax * memory.bounds.pieceBytes) return false;
    return memory.mayKeep(expectedLength, this.#heldBytes);
  }

  /** Discards the work so far, to start again when the job gets an admission slot. */
  #startLater(): void {
    this.#rewind(new ResponseWriter());
    this.#hold(0);
    this.#parts.requests.enter(this.#response.serial, this);
    this.#parts.pacer.schedule(this, { sends: false });
  }

  #rewind(writer: ResponseWriter): void {
    this.#steps?.return(undefined);
    this.#steps = undefined;
    this.#writer = writer;
    this.#body?.release?.();
  }

  #sendKept(): void {
    const { pieceBytes } = this.#parts.memory.bounds;
    const piece: Uint8Array[] = [];
    let bytes = 0;
    while (this.#kept.length > 0 && bytes < pieceBytes) {
      const part = this.#kept.pop() as Uint8Array;
      piece.push(part);
      bytes += part.length;
    }
    this.#hold(this.#heldBytes - bytes);
    this.#send(piece);
  }

  #sendNext(): void {
    const step = this.#next();
    const piece = this.#withoutRepeated(this.#writer.take());
    const spill = this.#spill?.phase === "writing" ? this.#spill : undefined;
    const restBytes = (this.#restBytes as number) - (spill?.file.writtenBytes ?? 0) - lengthOf(piece);
    assert(step.done === true ? restBytes === 0 : restBytes >= 0, "a snapshot gives the same response twice");
    if (piece.length === 0) return this.#parts.pacer.schedule(this, { sends: spill === undefined });
    if (spill === undefined) return this.#send(piece);
    this.#hold(lengthOf(piece));
    this.#parts.memory.allocated(this.#heldBytes);
    this.#awaitFile(spill.file.append(piece, { isLast: restBytes === 0 }), () => {
      this.#hold(0);
      if (restBytes > 0) return;
      this.#endReading();
      this.#writer.wait = undefined;
      spill.phase = "reading";
    });
  }

  #readSpilled(file: SpillFile): void {
    if (!this.#isPulled) return this.#parts.pacer.awaitClient(this);
    this.#awaitFile(file.read(), (piece) => {
      this.#kept = [piece];
      this.#hold(piece.length);
      this.#parts.memory.allocated(piece.length);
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
    this.#parts.pacer.scheduleAfter(wait, this, { sends: false });
  }

  #withoutRepeated(parts: Uint8Array[]): Uint8Array[] {
    if (this.#repeatedBytes === 0) return parts;
    return parts.flatMap((part) => {
      const skipped = Math.min(part.length, this.#repeatedBytes);
      this.#repeatedBytes -= skipped;
      return skipped === part.length ? [] : [part.subarray(skipped)];
    });
  }

  #send(piece: readonly Uint8Array[]): void {
    const { requests, pacer } = this.#parts;
    const restBytes = (this.#restBytes as number) - lengthOf(piece);
    assert(restBytes >= 0, "a snapshot gives the same response twice");
    this.#sentBytes += (this.#restBytes as number) - restBytes;
    this.#restBytes = restBytes;
    this.#isPulled = false;
    if (restBytes === 0) this.#release();
    else pacer.awaitClient(this);
    // This comes last, because the API layer may pull the next chunk before it returns.
    requests.replyInPieces(this.#response.serial, piece, restBytes);
  }

  #next(): IteratorResult<undefined, ErrorDetail | undefined> {
    try {
      this.#steps ??= (this.#body as DeferredResponse).write(this.#writer);
      return this.#steps.next();
    } finally {
      this.#writer.endStep();
    }
  }

  #noteRead(fault: ErrorDetail | undefined): ErrorDetail | undefined {
    if (this.#isRead) return undefined;
    this.#isRead = true;
    return this.#response.read?.(fault);
  }

  #hold(bytes: number): void {
    this.#parts.memory.heldBytes += bytes - this.#heldBytes;
    this.#heldBytes = bytes;
  }

  #endReading(): void {
    this.#steps?.return(undefined);
    this.#steps = undefined;
    this.#body?.snapshot.close();
    this.#body = undefined;
    this.#parts.pacer.releaseRevision(this);
    if (this.isCostly || this.operations > 0) this.#parts.pacer.leavePlace(this);
    this.isCostly = false;
    this.operations = 0;
  }

  #release(): void {
    this.#parts.pacer.forget(this);
    this.#spill?.file.close();
    this.#spill = undefined;
    this.#endReading();
    this.#hold(0);
  }
}
