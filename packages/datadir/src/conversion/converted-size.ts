import { conversionGrowthMax } from "@quorate/common/internal";
import { KeyValue } from "@quorate/proto";
import type { BoltFileDatabase } from "../bolt-file-database.js";
import { checkFreeSpace } from "./free-space.js";

/** The size of partly filled pages, relative to their content. */
const pageOverheadFactor = 1.3;
/** The size of a record's row and index entries, apart from the key and the value. */
const recordOverheadBytes = 40;

/**
 * Checks that the converted form of etcd's database fits into a directory. Most of etcd's file can
 * be free pages, so the records are measured when space is short.
 * @param extraBytes additional space that is needed in the directory.
 * @throws DatadirError "datadir/no-space", "datadir/corrupt".
 */
export function checkSpaceForConversion(source: BoltFileDatabase, directory: string, extraBytes = 0): void {
  checkFreeSpace(directory, source.dataBytes * conversionGrowthMax + extraBytes, () => {
    let bytes = 0;
    // `names` lists the buckets. For a record of the bucket "key", the index repeats the user's key.
    for (const name of source.names) {
      for (const [key, value] of source.entries(name)) {
        const indexed = name === "key" ? KeyValue.decode(value).key : key;
        bytes += value.length + indexed.length + recordOverheadBytes;
      }
    }
    return bytes * pageOverheadFactor + extraBytes;
  });
}
