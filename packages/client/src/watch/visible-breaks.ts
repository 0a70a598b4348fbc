import type { StreamOptions } from "../call-options.js";

/** With the value "false", Quorate's gRPC proxy ends a watch stream when its own stream to a member breaks. */
export const resumeHeader = "quorate-resume";

/** For watches whose user must learn of every broken stream, because that may be the only sign of a restore. */
export function withVisibleBreaks<Options extends StreamOptions>(options: Options): Options {
  return { ...options, metadata: { ...options.metadata, [resumeHeader]: "false" } };
}
