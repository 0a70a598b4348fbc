import type { WatchCreateRequest } from "@quorate/proto";
import type { Stage } from "./stage.ts";

export type Workload = Readonly<{
  name: string;
  /** What one repetition consists of. */
  repetition: string;
  /** The repetitions at one member in the projected year. */
  perYear: number;
  /** The repetitions in one round. */
  quick: number;
  full: number;
  run(stage: Stage, repetitions: number): Promise<void>;
}>;

export const yearSeconds = 365 * 86_400;

/** What a member responds while the machine is overloaded. */
const transient = /timed out|leader changed|no leader|too many requests|lease not found/;
const attemptsMax = 10;

/** Calls `body` until it has succeeded that many times, in several concurrent loops. */
export async function repeat(times: number, loops: number, body: (loop: number) => Promise<unknown>): Promise<void> {
  let begun = 0;
  const attempt = (loop: number, number: number): Promise<unknown> =>
    body(loop).catch((error: Error) =>
      number < attemptsMax && transient.test(error.message) ? attempt(loop, number + 1) : Promise.reject(error),
    );
  const run = async (loop: number): Promise<void> => {
    while (begun++ < times) await attempt(loop, 1);
  };
  await Promise.all(Array.from({ length: loops }, (_, loop) => run(loop)));
}

export const bytes = (text: string): Buffer => Buffer.from(text);

/** The keys below a prefix that ends with a slash. */
export const below = (prefix: string) => ({ key: bytes(prefix), rangeEnd: bytes(`${prefix.slice(0, -1)}0`) });

export const operation = (
  kind: "requestRange" | "requestPut" | "requestDeleteRange" | "requestTxn",
  value: object,
) => ({ request: { kind, value } });

export const watchOf = (value: Partial<WatchCreateRequest>) => ({ requestUnion: { kind: "createRequest", value } });
