export {
  RaftEventLog,
  RaftSpans,
} from "@quorate/raft";
