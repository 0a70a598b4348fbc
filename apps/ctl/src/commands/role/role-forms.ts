import { prefixEnd } from "@quorate/common/internal";
import { AuthRoleGetResponse, type Permission, Permission_Type } from "@quorate/proto";
import type { Forms } from "../../output/forms.js";
import type { OutputWriter } from "../../output/output-writer.js";
import { fieldsBelowHeader, messageForms } from "../message-forms.js";

/** The implicit permission of the root role. etcd before 3.5 does not include it in its response. */
const everything: Permission = {
  permType: Permission_Type.READWRITE,
  key: new Uint8Array(),
  rangeEnd: Uint8Array.of(0),
};

/** The output formats of a role and its permissions. */
export function roleForms(role: string, response: AuthRoleGetResponse): Forms {
  const shown = role === "root" && response.perm.length === 0 ? [everything] : response.perm;
  const granting = (type: number) =>
    shown.filter((one) => one.permType === type || one.permType === Permission_Type.READWRITE);
  return {
    simple(page) {
      page.line(`Role ${role}`).line("KV Read:");
      for (const one of granting(Permission_Type.READ)) printPermission(page, one);
      page.line("KV Write:");
      for (const one of granting(Permission_Type.WRITE)) printPermission(page, one);
    },
    fields: fieldsBelowHeader(response.header, (page) => {
      for (const { permType, key, rangeEnd } of response.perm) {
        // etcdctl prints two spaces after this colon.
        page
          .line(`"PermType" :  ${typeName(permType)}`)
          .quotedField("Key", key)
          .quotedField("RangeEnd", rangeEnd);
      }
    }),
    ...messageForms(AuthRoleGetResponse, response),
  };
}

function printPermission(page: OutputWriter, { key, rangeEnd }: Permission): void {
  if (rangeEnd.length === 0) return void page.text("\t").bytes(key).line();
  page.text("\t[").bytes(key);
  if (isUnbounded(rangeEnd)) page.text(", <open ended>");
  else page.text(", ").bytes(rangeEnd).text(")");
  if (key.length > 0 && Buffer.from(prefixEnd(key)).equals(rangeEnd)) page.text(" (prefix ").bytes(key).text(")");
  page.line();
}

/** Whether a range is unbounded, which etcd encodes as a range end of one zero byte. */
export function isUnbounded(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

function typeName(type: number): string {
  return Object.entries(Permission_Type).find(([, number]) => number === type)?.[0] ?? String(type);
}
