import type { Limits } from "../limits.js";
import { Setting } from "./protocol.js";

/** The payload of the server's initial SETTINGS frame. */
export function settingsPayload(limits: Limits): Buffer {
  const pairs: [number, number][] = [
    [Setting.MAX_CONCURRENT_STREAMS, limits.maxConcurrentStreams],
    [Setting.INITIAL_WINDOW_SIZE, limits.initialWindowBytes],
    [Setting.MAX_HEADER_LIST_SIZE, limits.maxHeaderListBytes],
  ];
  if (limits.headerTableBytes !== 4096) pairs.push([Setting.HEADER_TABLE_SIZE, limits.headerTableBytes]);
  return encode(pairs);
}

/** A later SETTINGS frame, which changes the receive window of all streams. */
export function windowSettingPayload(bytes: number): Buffer {
  return encode([[Setting.INITIAL_WINDOW_SIZE, bytes]]);
}

function encode(pairs: readonly (readonly [number, number])[]): Buffer {
  const payload = Buffer.alloc(6 * pairs.length);
  pairs.forEach(([name, value], i) => {
    payload.writeUInt16BE(name, 6 * i);
    payload.writeUInt32BE(value, 6 * i + 2);
  });
  return payload;
}
