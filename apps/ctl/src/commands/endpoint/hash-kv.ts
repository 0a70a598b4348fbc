import { ClientError, rpcs } from "@quorate/client";
import { HashKVResponse } from "@quorate/proto";
import { toCommandFailure, errorText, isLoginFailure } from "../../connection/go-error.js";
import { defineCommand } from "../../cli/command.js";
import type { Forms } from "../../output/forms.js";
import { messageJson } from "../../output/json.js";
import { printHeaderFields } from "../../output/key-values.js";
import { clusterFlags, connectToSelectedEndpoints } from "./chosen-endpoints.js";

type EndpointHash = { readonly endpoint: string; readonly hash: HashKVResponse };

export const endpointHashKv = defineCommand({
  name: "hashkv",
  short: "Prints the KV history hash for each endpoint in --endpoints",
  flags: { ...clusterFlags, rev: { kind: "int", help: "maximum revision to hash (0: the latest)" } },
  async run(context) {
    const session = await connectToSelectedEndpoints(context);
    const results: EndpointHash[] = [];
    let failure: ClientError | undefined;
    for (const endpoint of session.endpoints) {
      try {
        const request = { revision: context.flags.rev };
        const hash = await session.call(rpcs.hashKv, request, { endpoint, timeoutMs: context.timeoutMs });
        results.push({ endpoint, hash });
      } catch (error) {
        if (!(error instanceof ClientError) || isLoginFailure(error)) throw error;
        context.warn(`Failed to get the hash of endpoint ${endpoint} (${errorText(error)})`);
        failure = error;
      }
    }
    context.print(formsOf(results));
    if (failure !== undefined) throw toCommandFailure(failure);
    return undefined;
  },
});

/** Returns a printer of the results for each --write-out format. */
function formsOf(results: readonly EndpointHash[]): Forms {
  return {
    simple(page) {
      for (const one of results) page.line(rowOf(one).join(", "));
    },
    fields(page, options) {
      for (const { endpoint, hash } of results) {
        printHeaderFields(page, hash.header, options);
        page.quotedField("Endpoint", endpoint).field("Hash", hash.hash).field("HashRevision", hash.hashRevision).line();
      }
    },
    json: () => {
      if (results.length === 0) return null;
      return results.map(({ endpoint, hash }) => ({
        Endpoint: endpoint,
        HashKV: messageJson(HashKVResponse.name, hash),
      }));
    },
    table: () => ({ header: ["endpoint", "hash", "hash revision"], rows: results.map(rowOf) }),
  };
}

function rowOf({ endpoint, hash }: EndpointHash): string[] {
  return [endpoint, String(hash.hash), String(hash.hashRevision)];
}
