export { messageOf, type PlainMessage } from "@quorate/state-machine/model/plain";
