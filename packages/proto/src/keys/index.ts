// Key ranges and the listing of one level of keys, shared by the web console and `quoratectl`. They also run in a browser.
export {
  allKeys,
  commonLength,
  earlierEnd,
  isEmptyRange,
  type KeyRange,
  nextKey,
  openEnd,
  overlap,
  prefixEnd,
  rangeOfKey,
  rangeOfPrefix,
} from "./key-range.js";
export {
  type FirstKeys,
  folderOf,
  type Item,
  type Level,
  listLevel,
  type RangeRead,
  type ReadRanges,
} from "./list-level.js";
