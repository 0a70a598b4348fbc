import { useLayoutEffect, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, noBytes } from "../../bytes/byte-string.js";
import { rangeOfKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { visibleText } from "../../bytes/visible-text.js";
import { getCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { may, readableParts, readableRanges } from "../../member/rights.js";
import { BytesForm } from "../../parts/bytes-form.js";
import { CommandLines } from "../../parts/command-line.js";
import { Icon } from "../../parts/icon.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { addressOfKey, bytesInRoute, go, route } from "../../route.js";
import { FoundKeys } from "./found-keys.js";
import { KeyPane } from "./key-pane.js";
import { KeyRows } from "./key-rows.js";
import { NewKey } from "./new-key.js";

const separators = ["/", ":", ".", "-", ""];
const separatorStorage = "quorate-separator";

/** Shows the keys as a tree, and the details of the selected key. */
export function KeysScreen() {
  const app = useApp();
  const key = bytesInRoute(route.value, "key");
  const prefix = bytesInRoute(route.value, "prefix") ?? noBytes;
  const part = bytesInRoute(route.value, "part");
  const [separator, setSeparator] = useState(() => localStorage.getItem(separatorStorage) ?? "/");
  const [isAdding, setAdding] = useState(false);
  const [turn, setTurn] = useState(0);
  const rights = app.session.rights.value;
  const range = rangeOfPrefix(prefix);
  const searched = part ?? prefix;
  const readable = readableParts(rights, range);
  const reload = (): void => setTurn((one) => one + 1);
  const refresh = (): void => {
    reload();
    // The key listing shows the error if no member responds.
    app.session.refresh().catch(() => undefined);
  };
  const listing = { range, againOn: [turn, rights], chosen: key };
  const choose = (next: ByteString): void => go("keys", { key: next, prefix, part });
  const mayAdd = !app.isReadOnly.value && (rights.isRoot || rights.permissions.some(({ writes }) => writes));
  return (
    <div class={`keys ${key === undefined ? "" : "with-key"}`}>
      <div class="key-list">
        <ScreenHead title={say("Keys")}>
          {mayAdd ? (
            <button type="button" onClick={() => setAdding(true)}>
              <Icon name="plus" size={16} /> {say("New key")}
            </button>
          ) : undefined}
          <button type="button" onClick={refresh} aria-label={say("Refresh")} title={say("Refresh")}>
            <Icon name="again" size={16} />
          </button>
        </ScreenHead>
        <SearchBar prefix={prefix} part={part} />
        <div class="options">
          <label>
            {say("Separator")}{" "}
            <select
              value={separator}
              onChange={({ currentTarget }) => {
                localStorage.setItem(separatorStorage, currentTarget.value);
                setSeparator(currentTarget.value);
              }}
            >
              {separators.map((one) => (
                <option key={one} value={one}>
                  {one || say("none")}
                </option>
              ))}
            </select>
          </label>
          {searched === "" || !may(rights, "read", rangeOfKey(searched)) ? undefined : (
            <button type="button" class="link" onClick={() => choose(searched)}>
              {say("Open the key of this name, even if deleted")}
            </button>
          )}
          {readable.length === 0 || may(rights, "read", range) ? undefined : (
            <span>{say("Only the keys that you may read are included.")}</span>
          )}
        </div>
        <UnsavedEdits current={key} />
        {readable.length === 0 ? (
          <p class="faint">
            {readableRanges(rights).length === 0
              ? say("You have no read permission for any key.")
              : say("You have no read permission for this prefix.")}
          </p>
        ) : part === undefined ? (
          <KeyRows
            key={`${separator}\0${prefix}`}
            {...{ ...listing, prefix, choose }}
            separator={separator as ByteString}
          />
        ) : (
          <FoundKeys key={JSON.stringify([prefix, part])} {...{ ...listing, part, choose }} />
        )}
        <CommandLines commands={readable.map((one) => getCommand(one, "--keys-only"))} />
      </div>
      {key === undefined ? undefined : (
        <KeyPane
          key={key}
          name={key}
          mayWrite={!app.isReadOnly.value && may(rights, "write", rangeOfKey(key))}
          onChanged={reload}
          onClose={() => go("keys", { prefix, part })}
        />
      )}
      {isAdding ? (
        <NewKey
          beginning={prefix}
          onClose={() => setAdding(false)}
          onAdded={(added) => {
            reload();
            choose(added);
          }}
        />
      ) : undefined}
    </div>
  );
}

function SearchBar({ prefix, part }: { prefix: ByteString; part: ByteString | undefined }) {
  const kindInAddress = part === undefined ? "prefix" : "part";
  const [kind, setKind] = useState(kindInAddress);
  useLayoutEffect(() => setKind(kindInAddress), [kindInAddress]);
  return (
    <BytesForm
      label={say("Text in the key")}
      value={part ?? prefix}
      verb={say("Find")}
      placeholder={say("/registry/pods/")}
      onSend={(bytes) => go("keys", { [kind]: bytes })}
    >
      <select
        aria-label={say("Search mode")}
        value={kind}
        onChange={({ currentTarget }) => setKind(currentTarget.value)}
      >
        <option value="prefix">{say("begins with")}</option>
        <option value="part">{say("contains")}</option>
      </select>
    </BytesForm>
  );
}

/** Links to the other keys that have unsaved edits. */
function UnsavedEdits({ current }: { current: ByteString | undefined }) {
  const { drafts } = useApp();
  const others = drafts.all.value.filter(({ key }) => key !== current);
  if (others.length === 0) return undefined;
  return (
    <p class="banner">
      <span>
        {say("Unsaved changes:")}{" "}
        {others.map(({ key }) => (
          <a key={key} href={addressOfKey(key)}>
            {visibleText(key)}
          </a>
        ))}
      </span>
    </p>
  );
}
