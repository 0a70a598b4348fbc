export type { DeferredValue } from "@quorate/bbolt";
