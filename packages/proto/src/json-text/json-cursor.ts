import { ProtoError } from "../proto-error.js";

/** The maximum nesting depth of arrays and objects in a value that is skipped. */
const nestingMax = 10_000;

const quote = 0x22;
const backslash = 0x5c;
const simpleEscapes: Readonly<Record<string, string>> = {
  '"': '"',
  "\\": "\\",
  "/": "/",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
};
/** Up to this length a loop is faster than starting a regular expression, which is several times faster afterwards. */
const shortTextMax = 24;
/** Matches characters that need no special handling: all but control characters, quotes, backslashes and surrogates. */
const plainText = /[ !#-[\]-\ud7ff\ue000-\uffff]*/y;
const numberPattern = /-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?/y;

/**
 * A tokenizer for JSON text (RFC 8259). `JSON.parse` would lose two things that the protobuf mapping needs: the
 * precision of 64-bit integers, and duplicate keys.
 */
export class JsonCursor {
  readonly text: string;
  pos = 0;
  /** The names of the enclosing fields, outermost first, for error messages. */
  readonly fieldPath: string[] = [];
  /** How many entries of `fieldPath` are valid. */
  depth = 0;
  /** How many more messages may be read. */
  messagesLeft = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** Skips white space. @returns the code of the next character, or NaN at the end. */
  next(): number {
    const { text } = this;
    let code = text.charCodeAt(this.pos);
    while (code === 32 || code === 10 || code === 13 || code === 9) code = text.charCodeAt(++this.pos);
    return code;
  }

  /** Consumes the expected character, or throws. */
  expect(character: string): void {
    if (this.next() !== character.charCodeAt(0)) throw this.unexpected(`${JSON.stringify(character)} expected`);
    this.pos++;
  }

  /** Takes a character if it is the next one. */
  takeIf(code: number): boolean {
    if (this.next() !== code) return false;
    this.pos++;
    return true;
  }

  /** Takes `true`, `false` or `null` if that word is the next thing. */
  takeLiteral(word: string): boolean {
    if (!this.text.startsWith(word, this.pos)) return false;
    this.pos += word.length;
    return true;
  }

  /** Reads a string whose opening quote is the next character. */
  string(): string {
    const { text } = this;
    const from = this.pos + 1;
    let end = from;
    const shortEnd = from + shortTextMax;
    for (
      let code = text.charCodeAt(end);
      end < shortEnd && code >= 32 && code < 0xd800;
      code = text.charCodeAt(++end)
    ) {
      if (code === quote || code === backslash) break;
    }
    if (end === shortEnd) {
      plainText.lastIndex = end;
      plainText.test(text);
      end = plainText.lastIndex;
    }
    if (text.charCodeAt(end) !== quote) return this.slowPathString(from);
    this.pos = end + 1;
    return text.slice(from, end);
  }

  /** Reads a string with escapes or surrogate pairs. A lone surrogate is an error. */
  private slowPathString(from: number): string {
    const { text } = this;
    let parts = "";
    let begin = from;
    let at = from;
    for (; text.charCodeAt(at) !== quote; at++) {
      const code = text.charCodeAt(at);
      if (Number.isNaN(code) || code < 32) {
        this.pos = at;
        throw this.unexpected(Number.isNaN(code) ? "a string that does not end" : "a control character in a string");
      }
      if (code !== backslash) continue;
      parts += text.slice(begin, at);
      const letter = text[at + 1] ?? "";
      const simple = Object.hasOwn(simpleEscapes, letter) ? simpleEscapes[letter] : undefined;
      const hex = text.slice(at + 2, at + 6);
      if (simple !== undefined) parts += simple;
      else if (letter === "u" && /^[0-9a-fA-F]{4}$/.test(hex)) parts += String.fromCharCode(Number.parseInt(hex, 16));
      else {
        this.pos = at;
        throw this.unexpected("an unknown escape");
      }
      at += simple === undefined ? 5 : 1;
      begin = at + 1;
    }
    this.pos = at + 1;
    const decoded = parts + text.slice(begin, at);
    if (!decoded.isWellFormed()) throw this.invalid("text with half a character");
    return decoded;
  }

  /** Takes a number as it is written, or undefined when none is next. */
  number(): string | undefined {
    numberPattern.lastIndex = this.pos;
    const found = numberPattern.exec(this.text)?.[0];
    if (found === undefined) return undefined;
    const next = this.text.charCodeAt(this.pos + found.length);
    // Reject tokens that only begin like a number: `01`, `0x10`, `1a`.
    if (next === 0x2e || next === 0x2b || next === 0x2d || isWordCharacter(next)) return undefined;
    this.pos += found.length;
    return found;
  }

  /** Skips any value. It is iterative, so that deep nesting cannot overflow the stack. */
  skip(): void {
    // The closing bracket of each array or object that is still open.
    const closers: number[] = [];
    for (;;) {
      const code = this.next();
      if (code === 0x7b || code === 0x5b) {
        this.pos++;
        if (closers.length + this.depth >= nestingMax) throw this.invalid("nested too deep");
        const closer = code + 2; // "{" and "}", "[" and "]" are two apart
        if (!this.takeIf(closer)) {
          closers.push(closer);
          if (code === 0x7b) this.skipName();
          continue;
        }
      } else this.skipScalar(code);
      while (closers.length > 0 && this.takeIf(closers[closers.length - 1] as number)) closers.pop();
      if (closers.length === 0) return;
      this.expect(",");
      if (closers[closers.length - 1] === 0x7d) this.skipName();
    }
  }

  private skipName(): void {
    if (this.next() !== quote) throw this.unexpected("a name expected");
    this.string();
    this.expect(":");
  }

  private skipScalar(code: number): void {
    if (code === quote) this.string();
    else if (
      !this.takeLiteral("true") &&
      !this.takeLiteral("false") &&
      !this.takeLiteral("null") &&
      this.number() === undefined
    )
      throw this.unexpected("a value expected");
  }

  /** Creates the error for invalid JSON syntax at the cursor. */
  unexpected(reason: string): ProtoError {
    const at = this.pos >= this.text.length ? "at the end" : `at character ${this.pos + 1}`;
    return this.invalid(`${reason} ${at}`);
  }

  /** Creates an error with the path of the current field. */
  invalid(reason: string): ProtoError {
    return new ProtoError({
      code: "proto/json",
      path: ["$", ...this.fieldPath.slice(0, this.depth)].join("."),
      reason,
    });
  }
}

function isWordCharacter(code: number): boolean {
  return (code >= 0x30 && code <= 0x39) || (code >= 0x41 && code <= 0x5a) || (code >= 0x61 && code <= 0x7a);
}
