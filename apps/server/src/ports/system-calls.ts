import { loadSystemCalls as loadFrom, type SystemCalls } from "@quorate/common/internal";

export type { SystemCalls } from "@quorate/common/internal";

/**
 * Loads the means to call functions of the C library, through an optional native addon. @throws when that is not
 * available.
 */
export const loadSystemCalls = (): SystemCalls => loadFrom(import.meta.url);
