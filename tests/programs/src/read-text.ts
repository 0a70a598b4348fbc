import { readFileSync } from "node:fs";
import { get } from "node:https";
import type { Certificates } from "@quorate/tests-harness";

const responseWithinMs = 10_000;

/** Asks a member for a page over HTTPS, with the cluster's certificate. */
export function readText(url: string, { ca, cert, key }: Certificates): Promise<string> {
  return new Promise((resolve, reject) => {
    const files = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
    const request = get(url, { ...files, signal: AbortSignal.timeout(responseWithinMs) }, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => {
        text += chunk;
      });
      response.on("error", reject);
      response.on("end", () => resolve(text));
    });
    request.on("error", reject);
  });
}
