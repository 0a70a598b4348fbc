import { useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { type ByteString, noBytes } from "../../bytes/byte-string.js";
import { allKeys, type KeyRange, overlap, prefixOfRange, rangeOfPrefix } from "../../bytes/key-range.js";
import { visibleText } from "../../bytes/visible-text.js";
import { getCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import { may, readableRanges } from "../../member/rights.js";
import { BytesForm } from "../../parts/bytes-form.js";
import { CommandLine } from "../../parts/command-line.js";
import { Icon } from "../../parts/icon.js";
import { ScreenHead } from "../../parts/screen-head.js";
import { addressOfKey, bytesInRoute, go, route } from "../../route.js";
import { FoundKeys } from "./found-keys.js";
import { KeyPane } from "./key-pane.js";
import { KeyRows } from "./key-rows.js";
import { NewKey } from "./new-key.js";

const separators = ["/", ":", ".", "-", ""];
const separatorStorage = "quorate-separator";

/** All keys as a tree, and one of them in full. */
export function KeysScreen() {
  const app = useApp();
  const key = bytesInRoute(route.value, "key");
  const prefix = bytesInRoute(route.value, "prefix") ?? noBytes;
  const part = bytesInRoute(route.value, "part");
  const [separator, setSeparator] = useState(() => localStorage.getItem(separatorStorage) ?? "/");
  const [isAdding, setAdding] = useState(false);
  const [turn, setTurn] = useState(0);
  const rights = app.session.rights.value;
  const ranges = rights.isRoot ? [allKeys] : readableRanges(rights);
  const [chosen, setChosen] = useState(0);
  const range = overlap(ranges[chosen] ?? ranges[0] ?? { from: noBytes, to: noBytes }, rangeOfPrefix(prefix));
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
          <button type="button" onClick={() => setTurn(turn + 1)} aria-label={say("Refresh")} title={say("Refresh")}>
            <Icon name="again" size={16} />
          </button>
        </ScreenHead>
        <SearchBar key={`${prefix}\0${part}`} prefix={prefix} part={part} />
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
          {ranges.length > 1 ? (
            <label>
              {say("Readable keys")}{" "}
              <select value={chosen} onChange={({ currentTarget }) => setChosen(Number(currentTarget.value))}>
                {ranges.map((one, at) => (
                  <option key={one.from} value={at}>
                    {rangeName(one)}
                  </option>
                ))}
              </select>
            </label>
          ) : undefined}
        </div>
        <UnsavedEdits current={key} />
        {range === undefined ? (
          <p class="faint">
            {ranges.length === 0
              ? say("You have no read permission for any key.")
              : say("You have no read permission for this prefix.")}
          </p>
        ) : part === undefined ? (
          <KeyRows
            key={`${turn}\0${separator}\0${range.from}\0${range.to}`}
            {...{ range, prefix, choose }}
            separator={separator as ByteString}
            chosen={key}
          />
        ) : (
          <FoundKeys key={`${turn}\0${part}\0${range.from}`} {...{ range, part, choose }} chosen={key} />
        )}
        {range === undefined ? undefined : <CommandLine command={getCommand(range, "--keys-only")} />}
      </div>
      {key === undefined ? undefined : (
        <KeyPane
          key={key}
          name={key}
          mayWrite={!app.isReadOnly.value && may(rights, "write", { from: key, to: `${key}\0` as ByteString })}
          onChanged={() => setTurn(turn + 1)}
          onClose={() => go("keys", { prefix, part })}
        />
      )}
      {isAdding ? (
        <NewKey beginning={prefix} onClose={() => setAdding(false)} onAdded={() => setTurn(turn + 1)} />
      ) : undefined}
    </div>
  );
}

function rangeName(range: KeyRange): string {
  const prefix = prefixOfRange(range);
  if (prefix !== undefined) return `${visibleText(prefix)}…`;
  if (range.to === `${range.from}\0`) return visibleText(range.from);
  return `${visibleText(range.from)} – ${visibleText(range.to)}`;
}

function SearchBar({ prefix, part }: { prefix: ByteString; part: ByteString | undefined }) {
  const [kind, setKind] = useState(part === undefined ? "prefix" : "part");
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

/** Values that were edited and not saved, so that nobody has to remember where. */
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
