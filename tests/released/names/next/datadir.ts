export {
  type DataOrigin,
  type Fingerprint,
  fingerprintOf,
  readOrigin,
  writeOrigin,
  unfinishedRestoreIn,
  checkIntegrity,
  readablePath,
} from "@quorate/datadir";
