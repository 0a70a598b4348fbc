import { type ModelOperation, ModelRejection, type ModelResponse, type ModelStore } from "./model-store.js";

type Verb = "write" | "read" | "list" | "delete";
type Body = Uint8Array | AsyncIterable<Uint8Array>;

/** `StoreError` of `@quorate/backup`. It is passed in, because the tests of that package use this one. */
type StoreErrorClass = new (
  fault:
    | { code: "store/not-found"; name: string }
    | { code: "store/failed"; operation: Verb; name: string; reason: string },
) => Error;

const verbs: Readonly<Record<ModelOperation, Verb>> = {
  put: "write",
  create: "write",
  get: "read",
  has: "read",
  list: "list",
  delete: "delete",
};

/** One client's access to a model store, as an `ObjectStore` of `@quorate/backup`. */
export function openModelStore(model: ModelStore, StoreError: StoreErrorClass, client?: unknown) {
  const send = (
    operation: ModelOperation,
    name: string,
    signal?: AbortSignal,
    body?: Body,
    after?: string,
  ): Promise<ModelResponse> =>
    model.perform({ operation, name, client, after }, body, signal).catch((error: unknown) => {
      if (!(error instanceof ModelRejection)) throw error;
      throw new StoreError({ code: "store/failed", operation: verbs[operation], name, reason: error.message });
    });
  return {
    put: async (name: string, body: Body, signal?: AbortSignal) => void (await send("put", name, signal, body)),
    create: async (name: string, body: Uint8Array, signal?: AbortSignal) =>
      (await send("create", name, signal, body)).isDone,
    async *get(name: string, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
      const { bytes } = await send("get", name, signal);
      if (bytes === undefined) throw new StoreError({ code: "store/not-found", name });
      yield bytes;
    },
    has: async (name: string, signal?: AbortSignal) => (await send("has", name, signal)).isDone,
    sizeOf: async (name: string, signal?: AbortSignal) => (await send("has", name, signal)).bytes?.length,
    async *list(
      prefix: string,
      signal?: AbortSignal,
      after?: string,
    ): AsyncGenerator<Readonly<{ name: string; bytes: number }>> {
      yield* (await send("list", prefix, signal, undefined, after)).listed ?? [];
    },
    delete: async (name: string, signal?: AbortSignal) => void (await send("delete", name, signal)),
  };
}
