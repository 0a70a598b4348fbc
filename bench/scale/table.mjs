// The table that `pnpm bench scale` prints.
import { markdownTable, median, shown } from "../table.mjs";

const whole = (number) => number.toLocaleString("en");
const times = ({ p50us, p99us }) => `${(p50us / 1000).toFixed(2)} / ${(p99us / 1000).toFixed(2)}`;

/** All steps of all kinds. */
export function stepsTable(kinds) {
  const alone = (pick) => median(kinds.map((kind) => pick(kind.alone)));
  const timesAlone = (op) => times({ p50us: alone((all) => all[op].p50us), p99us: alone((all) => all[op].p99us) });
  const empty = ["none", shown(alone(({ memoryMb }) => memoryMb)), "", timesAlone("put"), timesAlone("get"), ""];
  const lines = kinds.flatMap(({ name, unit, steps }) =>
    steps.map(({ size, memoryMb, bytesEach, put, get, perSecond }) => [
      `${whole(size)} ${name}`,
      shown(memoryMb),
      shown(bytesEach),
      times(put),
      times(get),
      `${shown(perSecond)} ${unit}`,
    ]),
  );
  const head = ["load", "memory MB", "bytes each", "put p50 / p99 ms", "get p50 / p99 ms", "throughput"];
  return markdownTable(head, [empty, ...lines]);
}
