export {
  type DialTarget,
  httpGet,
  bindHost,
  boundAddress,
  listenOn,
  peerTarget,
  peerLimitsFor,
} from "@quorate/transport";
