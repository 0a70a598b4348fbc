import { streamPaths } from "../rpc.js";
import type { StreamHandlers, Transport } from "../transport.js";
import type { Namespace } from "./namespace.js";
import { type KeyRewriter, namespacedCalls, namespacedWatch } from "./namespaced-calls.js";

/**
 * Confines a transport to a namespace. Rewriting at this level covers every feature of the client, including locks,
 * elections and raw calls, and none of them has to know of the prefix.
 */
export function namespacedTransport(inner: Transport, namespace: Namespace): Transport {
  const rewriters = new Map(namespacedCalls(namespace)).set(streamPaths.watch, namespacedWatch(namespace));
  return {
    async unary(path, message, settings) {
      const rewriter = rewriters.get(path);
      const outcome = await inner.unary(path, rewriter?.request(message) ?? message, settings);
      if (rewriter === undefined || outcome.kind === "failed") return outcome;
      return { ...outcome, message: rewriter.response(outcome.message) };
    },
    serverStream(path, message, settings, handlers) {
      const rewriter = rewriters.get(path);
      if (rewriter === undefined) return inner.serverStream(path, message, settings, handlers);
      return inner.serverStream(path, rewriter.request(message), settings, rewriting(handlers, rewriter));
    },
    bidi(path, settings, handlers) {
      const rewriter = rewriters.get(path);
      if (rewriter === undefined) return inner.bidi(path, settings, handlers);
      const stream = inner.bidi(path, settings, rewriting(handlers, rewriter));
      return {
        send: (message) => stream.send(rewriter.request(message)),
        endSending: () => stream.endSending(),
        pause: () => stream.pause(),
        resume: () => stream.resume(),
        cancel: () => stream.cancel(),
      };
    },
    close: () => inner.close(),
  };
}

function rewriting(handlers: StreamHandlers, rewriter: KeyRewriter): StreamHandlers {
  return {
    onMessage: (message) => handlers.onMessage(rewriter.response(message)),
    onEnd: (failure) => handlers.onEnd(failure),
  };
}
