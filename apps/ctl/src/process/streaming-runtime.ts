// With its defaults, V8 lets a command that streams many keys keep twice as much garbage as a short command needs in
// all. Decision 0061 describes the flags.
import { bufferBound, ifKnownV8 } from "@quorate/common/internal";

/** The bytes of new buffers after which the garbage is collected. The heap is small, so that takes milliseconds. */
const bufferBytes = 4 * 1024 * 1024;
const checkMs = 25;

/** Keeps the garbage small. It must be called before the process has started any other thread. */
export function tuneForStreaming(): void {
  const flags = ["--no-allocation-site-pretenuring", "--heap-growing-percent=30"];
  const { setFlagsFromString } = process.getBuiltinModule("node:v8");
  for (const flag of [...flags, ...ifKnownV8("--semi-space-growth-factor=1")]) setFlagsFromString(flag);
  const boundBuffers = bufferBound("all");
  setInterval(() => boundBuffers(bufferBytes), checkMs).unref();
}
