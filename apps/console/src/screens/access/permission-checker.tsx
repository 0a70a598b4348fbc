import { useState } from "preact/hooks";
import { nextKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { parseTypedBytes } from "../../bytes/visible-text.js";
import { translate } from "../../language/translate.js";
import { type Action, grantsFor, type PermissionSet } from "../../member/permissions.js";
import type { Role, User } from "./read-access.js";
import { PermissionText } from "./permission-text.js";

/** A form that checks whether a user may read or write a key or prefix, and shows the permissions that allow it. */
export function PermissionChecker({ users, roles }: { users: readonly User[]; roles: readonly Role[] }) {
  const [name, setName] = useState("");
  const [action, setAction] = useState<Action>("read");
  const [extent, setExtent] = useState<"key" | "prefix">("key");
  const [text, setText] = useState("");
  const user = users.find((one) => one.name === name) ?? users[0];
  if (user === undefined) return undefined;
  const key = parseTypedBytes(text);
  const range = extent === "prefix" ? rangeOfPrefix(key) : { from: key, to: nextKey(key) };
  const permissionSet = permissionSetOf(user, roles);
  const grants = grantsFor(permissionSet, action, range);
  return (
    <fieldset class="may">
      <legend>{translate("Check permissions")}</legend>
      <label>
        <span class="hidden">{translate("User")}</span>
        <select value={user.name} onChange={({ currentTarget }) => setName(currentTarget.value)}>
          {users.map((one) => (
            <option key={one.name} value={one.name}>
              {one.name}
            </option>
          ))}
        </select>
      </label>
      <label>
        <span class="hidden">{translate("Action")}</span>
        <select value={action} onChange={({ currentTarget }) => setAction(currentTarget.value as Action)}>
          <option value="read">{translate("reads")}</option>
          <option value="write">{translate("writes")}</option>
        </select>
      </label>
      <label>
        <span class="hidden">{translate("Key or prefix")}</span>
        <select value={extent} onChange={({ currentTarget }) => setExtent(currentTarget.value as "key" | "prefix")}>
          <option value="key">{translate("the key")}</option>
          <option value="prefix">{translate("all keys with prefix")}</option>
        </select>
      </label>
      <input
        class="mono"
        aria-label={translate("Key")}
        spellcheck={false}
        autocomplete="off"
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <output>
        {text === "" && extent === "key" ? undefined : grants === undefined ? (
          <strong class="no">{translate("No: no role of {user} permits it.", { user: user.name })}</strong>
        ) : (
          <>
            <strong class="yes">{translate("Yes.")}</strong>{" "}
            {permissionSet.isRoot ? translate("The root role has all permissions.") : undefined}
            {grants.map((grant) => (
              <span key={`${grant.role}${grant.range.from}`}>
                {translate("Role {role}:", { role: grant.role })} <PermissionText permission={grant} />{" "}
              </span>
            ))}
          </>
        )}
      </output>
    </fieldset>
  );
}

function permissionSetOf(user: User, roles: readonly Role[]): PermissionSet {
  const permissions = roles.filter(({ name }) => user.roles.includes(name)).flatMap((role) => role.permissions);
  return { isRoot: user.roles.includes("root"), permissions };
}
