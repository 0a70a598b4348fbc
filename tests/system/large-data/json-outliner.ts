// Turns the text of a JSON gateway response into outlines as it arrives. It holds at most one record.
import { KeyValue } from "@quorate/proto";
import { digestOf, eventDigestOf, type Outline } from "./outline.ts";

/** A record has no nested object, and base64 has no braces, so the next closing brace ends it. */
const recordStart = '{"key"';

function recordDigest(text: string): number {
  const fields = JSON.parse(text) as Record<string, string | undefined>;
  return digestOf(
    KeyValue.encodePooled({
      key: Buffer.from(fields.key ?? "", "base64"),
      value: Buffer.from(fields.value ?? "", "base64"),
      createRevision: BigInt(fields.create_revision ?? 0),
      modRevision: BigInt(fields.mod_revision ?? 0),
      version: BigInt(fields.version ?? 0),
      lease: BigInt(fields.lease ?? 0),
    }),
  );
}

function revive(_field: string, value: unknown): unknown {
  if (typeof value === "string") return /^-?\d+$/.test(value) ? Number(value) : value;
  const event = value as { type?: string; kv?: number; prev_kv?: number };
  return event.kv === undefined ? value : eventDigestOf(event.type === "DELETE", event.kv, event.prev_kv ?? 0);
}

export class JsonOutliner {
  readonly #emit: (outline: Outline) => void;
  /** The current line so far, with digests in place of its records. */
  #line: string[] = [];
  #rest = "";

  /** @param emit gets each line: a unary response, or one message of a stream. */
  constructor(emit: (outline: Outline) => void) {
    this.#emit = emit;
  }

  push(chunk: string): void {
    // What follows the last closing brace may be part of a record.
    const cut = Math.max(chunk.lastIndexOf("}"), chunk.lastIndexOf("\n")) + 1;
    if (cut > 0) {
      const [first = "", ...others] = (this.#rest + chunk.slice(0, cut)).split("\n");
      this.#rest = "";
      this.#add(first);
      for (const text of others) {
        this.end();
        this.#add(text);
      }
    }
    this.#rest += chunk.slice(cut);
  }

  /** Completes the current line. */
  end(): void {
    const text = this.#line.join("") + this.#rest;
    this.#line = [];
    if (text !== "") this.#emit(JSON.parse(text, revive));
  }

  #add(text: string): void {
    const parts: (string | number)[] = [];
    let at = 0;
    for (let start = text.indexOf(recordStart); start >= 0; start = text.indexOf(recordStart, at)) {
      const end = text.indexOf("}", start) + 1;
      parts.push(text.slice(at, start), recordDigest(text.slice(start, end)));
      at = end;
    }
    // Joining copies, where a slice would keep the whole text alive.
    this.#line.push([...parts, text.slice(at)].join(""));
  }
}
