import { type Fact, Finding } from "@quorate/proto";

type Words = Readonly<{ severity: number; kind: string; sentence: string; advice: string; about: readonly bigint[] }>;

export function finding(
  { about, ...words }: Words,
  facts: Readonly<Record<string, string | number | bigint>> = {},
): Finding {
  const list = Object.entries(facts).map(([name, value]): Fact => ({ name, value: String(value) }));
  return Finding.create({ ...words, memberIds: [...about], facts: list });
}
