export {
  allRanges,
  isCandidate,
  setDefaultTimeline,
  readVerification,
  type VerificationRecord,
  writeVerification,
  restartRevision,
  restoredRevisionKey,
  timelineNameOf,
  type VerifiedArchive,
  verifyArchive,
} from "@quorate/backup";
