import { fromBase64, fromText } from "@quorate/proto/internal/values";
import { translate, formatBytes, formatNumber } from "../../language/translate.js";
import type { Load, Top } from "../../member/usage.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";
import { UsageTable, WithBar } from "./usage-table.js";

const shownText = (text: string | undefined) => (text ? <EscapedBytes bytes={fromText(text)} /> : "–");
const shownPrefix = (prefix: string | undefined) => (prefix ? <EscapedBytes bytes={fromBase64(prefix)} /> : undefined);

/** Tables of the clients and key prefixes that cause the most load. */
export function LoadTables({ top: { window_us: windowUs = "0", clients = [], prefixes = [] } }: { top: Top }) {
  const rate = (count = "0"): number => Number(count) / Math.max(1, Number(windowUs) / 1e6);
  const figures = [
    translate("Share of time"),
    translate("Requests/s"),
    translate("In/s"),
    translate("Out/s"),
    translate("Watchers"),
  ];
  // `share_ppm` is the largest share of a member's time that the load took, in parts per million, at `member_name`.
  const figuresOf = ({ share_ppm: ppm = 0, ...load }: Load = {}) => [
    <WithBar key="time" text={`${(ppm / 10_000).toFixed(1)} % (${load.member_name})`} share={ppm / 1e6} />,
    formatNumber(Number(rate(load.requests).toPrecision(3))),
    formatBytes(rate(load.received_bytes)),
    formatBytes(rate(load.sent_bytes)),
    formatNumber(Number(load.watchers ?? 0)),
  ];
  if (clients.length === 0) return <p class="faint">{translate("No client was active.")}</p>;
  return (
    <>
      <UsageTable
        label={translate("Load by client")}
        header={{ texts: [translate("Client"), translate("User agent"), translate("Main prefix")], figures }}
        rows={clients.map(({ name, address = "unix", user_agent: userAgent, prefix, load }) => ({
          texts: [shownText(name ? `${name}@${address}` : address), shownText(userAgent), shownPrefix(prefix) ?? "–"],
          figures: figuresOf(load),
        }))}
      />
      <UsageTable
        label={translate("Load by prefix")}
        header={{ texts: [translate("Key prefix")], figures }}
        rows={prefixes.map(({ prefix, load }) => ({
          texts: [shownPrefix(prefix) ?? translate("(no common prefix)")],
          figures: figuresOf(load),
        }))}
      />
    </>
  );
}
