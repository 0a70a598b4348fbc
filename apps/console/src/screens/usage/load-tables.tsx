import { fromBase64, fromText } from "../../bytes/byte-string.js";
import { say, sayBytes, sayNumber } from "../../language/say.js";
import type { Load, Top } from "../../member/usage.js";
import { ShownBytes } from "../../parts/shown-bytes.js";
import { UsageTable, WithBar } from "./usage-table.js";

const shownText = (text: string | undefined) => (text ? <ShownBytes bytes={fromText(text)} /> : "–");
const shownPrefix = (prefix: string | undefined) => (prefix ? <ShownBytes bytes={fromBase64(prefix)} /> : undefined);

/** Tables of the clients and key prefixes that cause the most load. */
export function LoadTables({ top: { window_us: windowUs = "0", clients = [], prefixes = [] } }: { top: Top }) {
  const rate = (count = "0"): number => Number(count) / Math.max(1, Number(windowUs) / 1e6);
  const figures = [say("Share of time"), say("Requests/s"), say("In/s"), say("Out/s"), say("Watchers")];
  const figuresOf = ({ share_ppm: ppm = 0, ...load }: Load = {}) => [
    <WithBar key="time" text={`${(ppm / 10_000).toFixed(1)} % (${load.member_name})`} share={ppm / 1e6} />,
    sayNumber(Number(rate(load.requests).toPrecision(3))),
    sayBytes(rate(load.received_bytes)),
    sayBytes(rate(load.sent_bytes)),
    sayNumber(Number(load.watchers ?? 0)),
  ];
  if (clients.length === 0) return <p class="faint">{say("No client was active.")}</p>;
  return (
    <>
      <UsageTable
        label={say("Load by client")}
        head={{ texts: [say("Client"), say("User agent"), say("Main prefix")], figures }}
        rows={clients.map(({ name, address = "unix", user_agent: userAgent, prefix, load }) => ({
          texts: [shownText(name ? `${name}@${address}` : address), shownText(userAgent), shownPrefix(prefix) ?? "–"],
          figures: figuresOf(load),
        }))}
      />
      <UsageTable
        label={say("Load by prefix")}
        head={{ texts: [say("Key prefix")], figures }}
        rows={prefixes.map(({ prefix, load }) => ({
          texts: [shownPrefix(prefix) ?? say("(no common prefix)")],
          figures: figuresOf(load),
        }))}
      />
    </>
  );
}
