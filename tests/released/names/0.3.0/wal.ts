export { readMetadata } from "@quorate/wal";
