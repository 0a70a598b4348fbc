import { noBytes } from "@quorate/proto/internal/values";
import { allKeys, type KeyRange, openEnd, prefixOfRange } from "../../bytes/key-range.js";
import { translate } from "../../language/translate.js";
import type { Permission } from "../../member/permissions.js";
import { EscapedBytes } from "../../components/escaped-bytes.js";

/** Describes a permission's type and key range. */
export function PermissionText({ permission: { reads, writes, range } }: { permission: Permission }) {
  return (
    <span>
      {reads && writes ? translate("Read and write") : reads ? translate("Read") : translate("Write")}{" "}
      <RangeText range={range} />
    </span>
  );
}

export function RangeText({ range }: { range: KeyRange }) {
  const prefix = prefixOfRange(range);
  if ((range.from === allKeys.from && range.to === allKeys.to) || prefix === noBytes)
    return <>{translate("all keys")}</>;
  if (prefix !== undefined) {
    return (
      <>
        {translate("keys with prefix")}{" "}
        <code>
          <EscapedBytes bytes={prefix} />
        </code>
      </>
    );
  }
  const from = (
    <code>
      <EscapedBytes bytes={range.from} />
    </code>
  );
  if (range.to === `${range.from}\0`) return from;
  return (
    <>
      {translate("keys from")} {from}{" "}
      {range.to === openEnd ? undefined : (
        <>
          {translate("up to but excluding")}{" "}
          <code>
            <EscapedBytes bytes={range.to} />
          </code>
        </>
      )}
    </>
  );
}
