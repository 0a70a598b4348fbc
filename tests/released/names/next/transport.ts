export {
  type ProbeOptions,
} from "@quorate/transport";
