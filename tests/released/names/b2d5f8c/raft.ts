export {
  encodeEntryHead,
  ascending,
} from "@quorate/raft";
