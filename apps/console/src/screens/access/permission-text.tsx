import { noBytes } from "../../bytes/byte-string.js";
import { allKeys, type KeyRange, openEnd, prefixOfRange } from "../../bytes/key-range.js";
import { say } from "../../language/say.js";
import type { Permission } from "../../member/rights.js";
import { ShownBytes } from "../../parts/shown-bytes.js";

/** Describes a permission's type and key range. */
export function PermissionText({ permission: { reads, writes, range } }: { permission: Permission }) {
  return (
    <span>
      {reads && writes ? say("Read and write") : reads ? say("Read") : say("Write")} <RangeText range={range} />
    </span>
  );
}

export function RangeText({ range }: { range: KeyRange }) {
  const prefix = prefixOfRange(range);
  if ((range.from === allKeys.from && range.to === allKeys.to) || prefix === noBytes) return <>{say("all keys")}</>;
  if (prefix !== undefined) {
    return (
      <>
        {say("keys with prefix")}{" "}
        <code>
          <ShownBytes bytes={prefix} />
        </code>
      </>
    );
  }
  const from = (
    <code>
      <ShownBytes bytes={range.from} />
    </code>
  );
  if (range.to === `${range.from}\0`) return from;
  return (
    <>
      {say("keys from")} {from}{" "}
      {range.to === openEnd ? undefined : (
        <>
          {say("up to but excluding")}{" "}
          <code>
            <ShownBytes bytes={range.to} />
          </code>
        </>
      )}
    </>
  );
}
