export {
  decodeOrigin,
  encodeOrigin,
  damagedPath,
  databaseFilesOf,
  type Directories,
  directoriesOf,
  filesBeside,
  MemberFiles,
  encodeMigration,
  migrationOf,
} from "@quorate/datadir";
export {
  usageMessageOf,
  usageOf,
} from "@quorate/datadir";
