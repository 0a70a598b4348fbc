// The replicated state machine. Every member applies the same commands in the same order.

/** `request` numbers the commands of the one client, so that a retried command counts once. */
export type Counter = Readonly<{ request: number; value: number }>;
export type Command = Readonly<{ request: number; amount: number }>;

export const emptyCounter: Counter = { request: 0, value: 0 };

export function apply(counter: Counter, { request, amount }: Command): Counter {
  return request <= counter.request ? counter : { request, value: counter.value + amount };
}

export function encode(value: Counter | Command): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

export function decode<Value extends Counter | Command>(bytes: Uint8Array): Value {
  return JSON.parse(new TextDecoder().decode(bytes));
}
