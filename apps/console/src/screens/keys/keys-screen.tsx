import { type ByteString, noBytes } from "@quorate/proto/internal/values";
import { useLayoutEffect, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import { rangeOfKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { visibleText } from "../../bytes/visible-text.js";
import { getCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import { isPermitted, readableParts, readableRanges } from "../../member/permissions.js";
import { BytesForm } from "../../components/bytes-form.js";
import { CommandLines } from "../../components/command-line.js";
import { Icon } from "../../components/icon.js";
import { ScreenHeader } from "../../components/screen-header.js";
import { urlOfKey, bytesInRoute, navigate, route } from "../../route.js";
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
  // The parameter "part" is the text of a "contains" search.
  const substring = bytesInRoute(route.value, "part");
  const [separator, setSeparator] = useState(() => localStorage.getItem(separatorStorage) ?? "/");
  const [isAdding, setAdding] = useState(false);
  const [reloadCount, setReloadCount] = useState(0);
  const permissionSet = app.session.rights.value;
  const range = rangeOfPrefix(prefix);
  const searched = substring ?? prefix;
  const readable = readableParts(permissionSet, range);
  const reload = (): void => setReloadCount((one) => one + 1);
  const refresh = (): void => {
    reload();
    // The key listing shows the error if no member responds.
    app.session.refresh().catch(() => undefined);
  };
  const listing = { range, refetchOn: [reloadCount, permissionSet], chosen: key };
  const choose = (next: ByteString): void => navigate("keys", { key: next, prefix, part: substring });
  const mayAdd =
    !app.isReadOnly.value && (permissionSet.isRoot || permissionSet.permissions.some(({ writes }) => writes));
  return (
    <div class={`keys ${key === undefined ? "" : "with-key"}`}>
      <div class="key-list">
        <ScreenHeader title={translate("Keys")}>
          {mayAdd ? (
            <button type="button" onClick={() => setAdding(true)}>
              <Icon name="plus" size={16} /> {translate("New key")}
            </button>
          ) : undefined}
          <button type="button" onClick={refresh} aria-label={translate("Refresh")} title={translate("Refresh")}>
            <Icon name="again" size={16} />
          </button>
        </ScreenHeader>
        <SearchBar prefix={prefix} substring={substring} />
        <div class="options">
          <label>
            {translate("Separator")}{" "}
            <select
              value={separator}
              onChange={({ currentTarget }) => {
                localStorage.setItem(separatorStorage, currentTarget.value);
                setSeparator(currentTarget.value);
              }}
            >
              {separators.map((one) => (
                <option key={one} value={one}>
                  {one || translate("none")}
                </option>
              ))}
            </select>
          </label>
          {searched === "" || !isPermitted(permissionSet, "read", rangeOfKey(searched)) ? undefined : (
            <button type="button" class="link" onClick={() => choose(searched)}>
              {translate("Open the key of this name, even if deleted")}
            </button>
          )}
          {readable.length === 0 || isPermitted(permissionSet, "read", range) ? undefined : (
            <span>{translate("Only the keys that you may read are included.")}</span>
          )}
        </div>
        <UnsavedEdits current={key} />
        {readable.length === 0 ? (
          <p class="faint">
            {readableRanges(permissionSet).length === 0
              ? translate("You have no read permission for any key.")
              : translate("You have no read permission for this prefix.")}
          </p>
        ) : substring === undefined ? (
          <KeyRows
            key={`${separator}\0${prefix}`}
            {...{ ...listing, prefix, choose }}
            separator={separator as ByteString}
          />
        ) : (
          <FoundKeys key={JSON.stringify([prefix, substring])} {...{ ...listing, substring, choose }} />
        )}
        <CommandLines commands={readable.map((one) => getCommand(one, "--keys-only"))} />
      </div>
      {key === undefined ? undefined : (
        <KeyPane
          key={key}
          name={key}
          mayWrite={!app.isReadOnly.value && isPermitted(permissionSet, "write", rangeOfKey(key))}
          onChanged={reload}
          onClose={() => navigate("keys", { prefix, part: substring })}
        />
      )}
      {isAdding ? (
        <NewKey
          initialPrefix={prefix}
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

function SearchBar({ prefix, substring }: { prefix: ByteString; substring: ByteString | undefined }) {
  const kindInAddress = substring === undefined ? "prefix" : "part";
  const [kind, setKind] = useState(kindInAddress);
  useLayoutEffect(() => setKind(kindInAddress), [kindInAddress]);
  return (
    <BytesForm
      label={translate("Text in the key")}
      value={substring ?? prefix}
      submitLabel={translate("Find")}
      placeholder={translate("/registry/pods/")}
      onSubmit={(bytes) => navigate("keys", { [kind]: bytes })}
    >
      <select
        aria-label={translate("Search mode")}
        value={kind}
        onChange={({ currentTarget }) => setKind(currentTarget.value)}
      >
        <option value="prefix">{translate("begins with")}</option>
        <option value="part">{translate("contains")}</option>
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
        {translate("Unsaved changes:")}{" "}
        {others.map(({ key }) => (
          <a key={key} href={urlOfKey(key)}>
            {visibleText(key)}
          </a>
        ))}
      </span>
    </p>
  );
}
