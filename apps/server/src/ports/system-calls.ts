import { loadSystemCalls as loadFrom, type SystemCalls } from "@quorate/common/internal";

export type { SystemCalls } from "@quorate/common/internal";

/** The C library, through the server's optional dependency. @throws when that is not available. */
export const loadSystemCalls = (): SystemCalls => loadFrom(import.meta.url);
