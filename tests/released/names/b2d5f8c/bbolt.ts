export {
  type BoltBucket,
  type BoltEntry,
  BoltDatabase,
  type BoltSource,
  BoltError,
  type BoltFault,
  type BoltSink,
  BoltWriter,
  type BoltWriterOptions,
  type BoltCheck,
  checkPages,
  BoltFile,
} from "@quorate/bbolt";
