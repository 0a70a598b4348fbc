import { grpcCodes } from "@quorate/common/internal";

/** Status codes of gRPC. */
export const StatusCode = grpcCodes;
export type StatusCode = (typeof StatusCode)[keyof typeof StatusCode];

const names = new Map<number, string>(Object.entries(StatusCode).map(([name, code]) => [code, name]));

/** "Unavailable" for 14; the number for one without a name. */
export function statusName(code: number): string {
  return names.get(code) ?? String(code);
}

const byName = new Map<string, number>(Object.entries(StatusCode));

/** 14 for "Unavailable"; `undefined` for what is no name of a status. */
export function statusByName(name: string): number | undefined {
  return byName.get(name);
}
