import type { ByteString } from "@quorate/proto/internal/values";
import { useCallback, useEffect, useMemo, useRef, useState } from "preact/hooks";
import { useApp } from "../../app.js";
import type { KeyRange } from "../../bytes/key-range.js";
import { KeyTree, type Row } from "../../keys/key-tree.js";
import { rangeOfFolder } from "../../keys/read-listing.js";
import { translate, formatNumber } from "../../language/translate.js";
import { ErrorAlert } from "../../components/error-alert.js";
import { Icon } from "../../components/icon.js";
import { VirtualList } from "../../components/virtual-list.js";
import { KeyName } from "../../components/key-name.js";

type KeyRowsProps = Readonly<{
  range: KeyRange;
  prefix: ByteString;
  separator: ByteString;
  /** The keys are read again when one of these changes. */
  refetchOn: readonly unknown[];
  /** The key whose details are open. `choose` opens another one. */
  chosen: ByteString | undefined;
  choose: (key: ByteString) => void;
}>;

const [rowHeight, touchRowHeight] = [28, 42];
/** The most folders whose keys are counted at once. */
const countedMax = 100;
const rowsPerPageKey = 15;

/** The key tree, with the usual keyboard navigation of a tree view. */
export function KeyRows({ range, prefix, separator, refetchOn, chosen, choose }: KeyRowsProps) {
  const { store } = useApp();
  const tree = useMemo(
    () => new KeyTree((reads) => store.keysOfRanges(reads), { separator, prefix, range }),
    [store, separator, prefix, range.from, range.to],
  );
  const [, forceRender] = useState(0);
  const [error, setError] = useState<unknown>();
  // The index of the row that has the keyboard cursor.
  const [active, setActive] = useState(0);
  const counts = useFolderCounts(range);
  // The rendered rows, and the state of their loading. `isStale` asks for the loaded rows to be read again.
  const viewport = useRef({ first: 0, count: 0, isBusy: false, hasChanged: false, isStale: false });
  const height = matchMedia("(pointer: coarse)").matches ? touchRowHeight : rowHeight;

  const read = useCallback(async (): Promise<void> => {
    const loadState = viewport.current;
    // Only one load runs at a time. If one is running, this flag makes it do another pass for the new viewport.
    loadState.hasChanged = true;
    if (loadState.isBusy) return;
    loadState.isBusy = true;
    try {
      while (loadState.hasChanged) {
        loadState.hasChanged = false;
        if (loadState.isStale) {
          loadState.isStale = false;
          await tree.reload();
          counts.clear();
        }
        const draw = (): void => forceRender((one) => one + 1);
        while (await tree.fill(loadState.first, loadState.count, draw)) draw();
        setError(undefined);
        await counts.read(tree.rows(loadState.first, loadState.count));
        forceRender((one) => one + 1);
      }
    } catch (reason) {
      loadState.isStale = true;
      setError(reason);
    } finally {
      loadState.isBusy = false;
    }
  }, [tree, counts]);

  const onRangeChange = useCallback(
    (first: number, count: number) => {
      Object.assign(viewport.current, { first, count });
      void read();
    },
    [read],
  );
  useEffect(() => {
    viewport.current.isStale = true;
    void read();
  }, refetchOn);
  useEffect(() => {
    if (error === undefined) return;
    const timer = setTimeout(read, 2000);
    return () => clearTimeout(timer);
  }, [error, read]);

  const toggle = (folder: ByteString): void => {
    tree.toggle(folder);
    forceRender((one) => one + 1);
    void read();
  };
  const open = (row: Row | undefined): void => {
    if (row?.kind !== "item") return;
    if (row.item.kind === "folder") toggle(row.item.key);
    else choose(row.item.key);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const row = tree.rows(active, 1)[0];
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: rowsPerPageKey, PageUp: -rowsPerPageKey }[event.key];
    const isFolder = row?.kind === "item" && row.item.kind === "folder";
    if (step !== undefined) setActive(Math.max(0, Math.min(tree.rowCount - 1, active + step)));
    else if (event.key === "Home") setActive(0);
    else if (event.key === "End") setActive(Math.max(0, tree.rowCount - 1));
    else if (event.key === "Enter" || event.key === " ") open(row);
    else if (event.key === "ArrowRight" && isFolder) row.isOpen ? setActive(active + 1) : toggle(row.item.key);
    else if (event.key === "ArrowLeft" && isFolder && row.isOpen) toggle(row.item.key);
    else if (event.key === "ArrowLeft" && row?.kind === "item") setActive(tree.indexOf(row.prefix) ?? active);
    else return;
    event.preventDefault();
  };

  const render = (first: number, count: number) =>
    tree.rows(first, count).map((row, at) => (
      <TreeRow
        key={first + at}
        id={`key-row-${first + at}`}
        row={row}
        isActive={first + at === active}
        isChosen={row.kind === "item" && row.item.kind === "key" && row.item.key === chosen}
        keys={row.kind === "item" && row.item.kind === "folder" ? counts.of(row.item.key) : undefined}
        onClick={() => {
          setActive(first + at);
          open(row);
        }}
      />
    ));
  return (
    <>
      <ErrorAlert error={error} />
      {tree.rowCount === 0 ? <p class="faint">{translate("There are no keys here.")}</p> : undefined}
      <VirtualList
        class="tree"
        role="tree"
        aria-label={translate("Keys")}
        aria-activedescendant={`key-row-${active}`}
        tabIndex={0}
        count={tree.rowCount}
        rowHeightMin={height}
        showRow={active}
        onRangeChange={onRangeChange}
        onKeyDown={onKeyDown}
        render={render}
      />
    </>
  );
}

type TreeRowProps = Readonly<{
  id: string;
  row: Row;
  isActive: boolean;
  isChosen: boolean;
  /** The number of keys in the folder, if the row is one. */
  keys: number | undefined;
  onClick: () => void;
}>;

function TreeRow({ id, row, isActive, isChosen, keys, onClick }: TreeRowProps) {
  const style = { paddingInlineStart: `${row.level * 16 - 8}px` };
  const name = `${isActive ? "active" : ""} ${isChosen ? "chosen" : ""}`;
  if (row.kind === "unread") {
    return (
      <div
        id={id}
        class={`row unread ${name}`}
        role="treeitem"
        tabIndex={-1}
        aria-level={row.level}
        aria-label={translate("Not loaded yet")}
        style={style}
      />
    );
  }
  const { item, prefix, isOpen, level } = row;
  const isFolder = item.kind === "folder";
  // Show the full key in a top-level row, which has no parent to show the prefix, and for a key that equals its
  // folder's name.
  const isComplete = level === 1 || item.key === prefix;
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the tree around it has the focus and hears the keys
    <div
      id={id}
      class={`row ${item.kind} ${name}`}
      role="treeitem"
      tabIndex={-1}
      aria-level={level}
      aria-selected={isChosen}
      aria-expanded={isFolder ? isOpen : undefined}
      style={style}
      onClick={onClick}
    >
      <span class={`arrow ${isOpen ? "open" : ""}`}>{isFolder ? <Icon name="folder" size={14} /> : undefined}</span>
      <KeyName bytes={isComplete ? item.key : (item.key.slice(prefix.length) as ByteString)} />
      {keys === undefined ? undefined : <span class="count">{formatNumber(keys)}</span>}
    </div>
  );
}

/** Loads and caches the key counts of the visible folders. */
function useFolderCounts(range: KeyRange) {
  const { store } = useApp();
  return useMemo(() => {
    const known = new Map<ByteString, number>();
    return {
      of: (folder: ByteString): number | undefined => known.get(folder),
      clear: (): void => known.clear(),
      read: async (rows: readonly Row[]): Promise<void> => {
        const folders = rows
          .flatMap((row) => (row.kind === "item" && row.item.kind === "folder" ? [row.item.key] : []))
          .filter((folder) => !known.has(folder))
          .slice(0, countedMax);
        if (folders.length === 0) return;
        const counts = await store.counts(folders.map((folder) => rangeOfFolder(folder, range)));
        for (const [at, folder] of folders.entries()) known.set(folder, counts[at] ?? 0);
      },
    };
  }, [store, range.from, range.to]);
}
