export { AuthSpans } from "@quorate/auth";
