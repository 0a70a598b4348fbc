// Imported first by index.ts, so that no entry point reaches SQLite on a Node that it would crash.
import { checkNodeVersion } from "@quorate/common";

checkNodeVersion("@quorate/mvcc");
