export {
  allRanges,
  isCandidate,
  setDefaultTimeline,
  readVerification,
  type VerificationRecord,
  writeVerification,
  restartRevision,
  timelineNameOf,
  type VerifiedArchive,
  verifyArchive,
} from "@quorate/backup";
