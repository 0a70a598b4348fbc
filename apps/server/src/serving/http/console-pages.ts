import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { plainTextResponse, methodNotAllowed, notFound } from "@quorate/api/http";
import type { ConsoleFiles } from "../../ports/console-files.js";

/** Whether the web console is served, and whether it offers to change anything. */
export type ConsoleMode = "on" | "read-only" | "off";

export type ConsolePorts = Readonly<{
  files: ConsoleFiles;
  /** The client URLs of all members. */
  clientUrls: () => readonly string[];
}>;

export const consoleRoot = "/console/";
const indexFile = "index.html";

const contentTypes: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
  json: "application/json",
  txt: "text/plain; charset=utf-8",
};

type Body = Readonly<{ plain: Uint8Array<ArrayBuffer>; gzipped: Uint8Array<ArrayBuffer> }>;

/**
 * Serves the web console's static files. Each is read and compressed on its first request and then cached, so the
 * console costs nothing at startup. Only the file names from the build are served, which rules out path traversal.
 */
export class ConsolePages {
  readonly #mode: ConsoleMode;
  readonly #ports: ConsolePorts;
  readonly #bodies = new Map<string, Promise<Body>>();
  /** The names of the files in the console's build, which are listed on the first request. */
  #names: Promise<ReadonlySet<string>> | undefined;

  constructor(mode: ConsoleMode, ports: ConsolePorts) {
    this.#mode = mode;
    this.#ports = ports;
  }

  /** @param path percent-decoded. @returns undefined if the path is not the console's. */
  page(
    path: string,
    request: Readonly<{ method: string; headers: Headers }>,
  ): Promise<Response> | Response | undefined {
    if (this.#mode === "off" || !path.startsWith(consoleRoot)) return undefined;
    if (request.method !== "GET" && request.method !== "HEAD") return methodNotAllowed();
    const name = path.slice(consoleRoot.length) || indexFile;
    if (name === "settings.json") return this.#settings();
    return this.#file(name, /\bgzip\b/.test(request.headers.get("accept-encoding") ?? ""));
  }

  #settings(): Response {
    const headers = { "content-type": "application/json", "cache-control": "no-store" };
    return new Response(JSON.stringify({ isReadOnly: this.#mode === "read-only" }), { headers });
  }

  async #file(name: string, acceptsGzip: boolean): Promise<Response> {
    this.#names ??= this.#ports.files.names().then((names) => new Set(names));
    const names = await this.#names;
    if (!names.has(name)) {
      return names.size > 0 ? notFound() : plainTextResponse(404, "the web console is not part of this build\n");
    }
    const body = await this.#body(name);
    const headers = new Headers({
      "content-type": contentTypes[name.slice(name.lastIndexOf(".") + 1)] ?? "application/octet-stream",
      // A hash of the content is part of the names in this folder.
      "cache-control": name.startsWith("assets/") ? "public, max-age=31536000, immutable" : "no-cache",
      "x-content-type-options": "nosniff",
      "referrer-policy": "no-referrer",
      vary: "accept-encoding",
    });
    if (name === indexFile) headers.set("content-security-policy", this.#contentPolicy());
    if (acceptsGzip) headers.set("content-encoding", "gzip");
    return new Response(acceptsGzip ? body.gzipped : body.plain, { headers });
  }

  #body(name: string): Promise<Body> {
    const cached = this.#bodies.get(name);
    if (cached !== undefined) return cached;
    const read = this.#ports.files.read(name).then(async (bytes) => {
      const plain = new Uint8Array(bytes);
      return { plain, gzipped: new Uint8Array(await promisify(gzip)(plain, { level: 9 })) };
    });
    this.#bodies.set(name, read);
    read.catch(() => this.#bodies.delete(name)); // The next request tries again.
    return read;
  }

  /**
   * The Content-Security-Policy: the page runs only its own scripts, and connects only to the members of this cluster.
   * It needs the other members to fail over when this one stops.
   */
  #contentPolicy(): string {
    // A policy has no way to write an IPv6 address, and one stray character would end the directive.
    const members = this.#ports
      .clientUrls()
      .map((url) => /^https?:\/\/[A-Za-z0-9.-]+(?::\d+)?(?=\/?$)/.exec(url)?.[0])
      .filter((origin) => origin !== undefined);
    return [
      "default-src 'none'",
      "script-src 'self'",
      "style-src 'self'",
      "img-src 'self' data:",
      `connect-src ${["'self'", ...new Set(members)].join(" ")}`,
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
      "require-trusted-types-for 'script'",
    ].join("; ");
  }
}
