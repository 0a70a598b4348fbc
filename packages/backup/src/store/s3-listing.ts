// Reads the objects of a listing's page. The SDK's parser would build several objects and a date for each of them.
import { withCode } from "@quorate/common/internal";
import { freeBuffer } from "../free-buffer.js";
import type { ObjectInfo } from "./object-store.js";

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

const failure = (name: "NotListing" | "IncompleteListing"): Error =>
  Object.assign(withCode("store/not-a-listing", new Error("not a listing")), { name });

/** A response to ListObjectsV2. It keeps the bytes, which are outside the heap, and makes each name when it is asked for. */
export class ListingPage {
  readonly #bytes: Buffer;
  /** For each object, where its key begins and ends, and its size. */
  readonly #offsets: number[] = [];
  /** The document without its objects, for the SDK. */
  readonly rest: Buffer;

  /** @throws unless the body is a complete listing. The AWS SDK would accept any response with the status 200. */
  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    const head = bytes.toString("latin1", 0, 4096);
    const [found, namespacePrefix = ""] =
      /<(\w+:)?(?:ListBucketResult|IsTruncated|KeyCount|Contents)\b/.exec(head) ?? [];
    if (found === undefined) throw failure("NotListing");
    const [, root, isEmpty] = /<([\w:]+)[^<>]*?(\/)?>/.exec(head) ?? [];
    const tail = bytes.toString("latin1", Math.max(0, bytes.length - 4096));
    if (isEmpty === undefined && !tail.includes(`</${root}>`)) throw failure("IncompleteListing");
    const tag = (name: string) =>
      [Buffer.from(`<${namespacePrefix}${name}>`), Buffer.from(`</${namespacePrefix}${name}>`)] as const;
    const [opening, closing] = [Buffer.from(`<${namespacePrefix}Contents`), tag("Contents")[1]];
    // Each is a pair of an opening and a closing tag.
    const [key, size] = [tag("Key"), tag("Size")];
    const rest: Buffer[] = [];
    let at = 0;
    for (let start = bytes.indexOf(opening); start >= 0; start = bytes.indexOf(opening, at)) {
      if (start > at) rest.push(bytes.subarray(at, start));
      const end = bytes.indexOf(closing, start);
      const [keyAt, sizeAt] = [bytes.indexOf(key[0], start), bytes.indexOf(size[0], start)];
      if (keyAt < 0 || keyAt > end) throw failure("IncompleteListing");
      const digits =
        sizeAt < 0 || sizeAt > end
          ? "0"
          : bytes.toString("latin1", sizeAt + size[0].length, bytes.indexOf(size[1], sizeAt));
      this.#offsets.push(keyAt + key[0].length, bytes.indexOf(key[1], keyAt), Number(digits));
      at = end + closing.length;
    }
    this.rest = Buffer.concat([...rest, bytes.subarray(at)]);
  }

  /** Frees the bytes. The page cannot be read afterwards. */
  release(): void {
    freeBuffer(this.#bytes);
  }

  /** The objects in the server's order. Their names are whole keys. */
  *[Symbol.iterator](): Generator<ObjectInfo> {
    const offsets = this.#offsets;
    for (let n = 0; n < offsets.length; n += 3)
      yield {
        name: unescaped(this.#bytes.toString("utf8", offsets[n], offsets[n + 1])),
        bytes: offsets[n + 2] as number,
      };
  }
}

function unescaped(text: string): string {
  if (text.startsWith("<![CDATA[")) return text.slice(9, -3);
  if (!text.includes("&")) return text;
  return text.replaceAll(/&(?:#(x?[\da-f]+)|(\w+));/gi, (all, code: string | undefined, name: string) =>
    code === undefined ? (entities[name] ?? all) : String.fromCodePoint(Number(`0${code}`)),
  );
}

/** Whether two keys of one folder are in descending order. S3 compares their bytes. */
export function areOutOfOrder(first: string, second: string): boolean {
  if (first < second) return false;
  const folderOf = (key: string): string => key.slice(0, key.lastIndexOf("/") + 1);
  return folderOf(first) === folderOf(second) && Buffer.compare(Buffer.from(first), Buffer.from(second)) > 0;
}

/** The objects of a page, ascending within each folder even if the server has not sorted them. */
export function inOrder(page: ListingPage): Iterable<ObjectInfo> {
  let previous = "";
  for (const { name } of page) {
    if (name < previous) return [...page].sort((a, b) => Buffer.compare(Buffer.from(a.name), Buffer.from(b.name)));
    previous = name;
  }
  return page;
}
