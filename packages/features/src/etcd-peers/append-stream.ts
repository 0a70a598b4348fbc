import type { MemberId } from "@quorate/common";
import { RaftpbEntry, RaftpbMessage, RaftpbMessageType } from "@quorate/proto";
import type { AppendFrame } from "@quorate/transport/internal";

/**
 * Turns the frames of one `msgapp` stream into encoded messages. Both ends remember the term and
 * last index of the previous frame, and a frame of bare entries continues from there.
 */
export function appendExpander({ from, to }: { from: MemberId; to: MemberId }): (frame: AppendFrame) => Uint8Array {
  let [term, index] = [0n, 0n];
  return (frame) => {
    if (frame.kind === "message") {
      const message = RaftpbMessage.decode(frame.message);
      term = message.term ?? 0n;
      index = message.entries.at(-1)?.Index ?? message.index ?? 0n;
      return frame.message;
    }
    const entries = frame.entries.map((entry) => RaftpbEntry.decode(entry));
    const message = { type: RaftpbMessageType.MsgApp, from, to, term, logTerm: term, index, entries };
    index += BigInt(entries.length);
    return RaftpbMessage.encode({ ...message, commit: frame.commit });
  };
}
