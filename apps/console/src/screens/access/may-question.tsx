import { useState } from "preact/hooks";
import { nextKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { typedBytes } from "../../bytes/visible-text.js";
import { say } from "../../language/say.js";
import { type Action, grantsFor, type Rights } from "../../member/rights.js";
import type { Role, User } from "./read-access.js";
import { PermissionText } from "./permission-text.js";

/** A form that checks whether a user may read or write a key or prefix, and shows the permissions that allow it. */
export function MayQuestion({ users, roles }: { users: readonly User[]; roles: readonly Role[] }) {
  const [name, setName] = useState("");
  const [action, setAction] = useState<Action>("read");
  const [extent, setExtent] = useState<"key" | "prefix">("key");
  const [text, setText] = useState("");
  const user = users.find((one) => one.name === name) ?? users[0];
  if (user === undefined) return undefined;
  const key = typedBytes(text);
  const range = extent === "prefix" ? rangeOfPrefix(key) : { from: key, to: nextKey(key) };
  const rights = rightsOf(user, roles);
  const grants = grantsFor(rights, action, range);
  return (
    <fieldset class="may">
      <legend>{say("Check permissions")}</legend>
      <label>
        <span class="hidden">{say("User")}</span>
        <select value={user.name} onChange={({ currentTarget }) => setName(currentTarget.value)}>
          {users.map((one) => (
            <option key={one.name} value={one.name}>
              {one.name}
            </option>
          ))}
        </select>
      </label>
      <label>
        <span class="hidden">{say("Action")}</span>
        <select value={action} onChange={({ currentTarget }) => setAction(currentTarget.value as Action)}>
          <option value="read">{say("reads")}</option>
          <option value="write">{say("writes")}</option>
        </select>
      </label>
      <label>
        <span class="hidden">{say("Key or prefix")}</span>
        <select value={extent} onChange={({ currentTarget }) => setExtent(currentTarget.value as "key" | "prefix")}>
          <option value="key">{say("the key")}</option>
          <option value="prefix">{say("all keys with prefix")}</option>
        </select>
      </label>
      <input
        class="mono"
        aria-label={say("Key")}
        spellcheck={false}
        autocomplete="off"
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <output>
        {text === "" && extent === "key" ? undefined : grants === undefined ? (
          <strong class="no">{say("No: no role of {user} permits it.", { user: user.name })}</strong>
        ) : (
          <>
            <strong class="yes">{say("Yes.")}</strong>{" "}
            {rights.isRoot ? say("The root role has all permissions.") : undefined}
            {grants.map((grant) => (
              <span key={`${grant.role}${grant.range.from}`}>
                {say("Role {role}:", { role: grant.role })} <PermissionText permission={grant} />{" "}
              </span>
            ))}
          </>
        )}
      </output>
    </fieldset>
  );
}

function rightsOf(user: User, roles: readonly Role[]): Rights {
  const permissions = roles.filter(({ name }) => user.roles.includes(name)).flatMap((role) => role.permissions);
  return { isRoot: user.roles.includes("root"), permissions };
}
