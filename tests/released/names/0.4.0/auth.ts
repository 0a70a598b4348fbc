export {
  type Auth,
  type AuthKeys,
  type AuthOptions,
  createAuth,
} from "@quorate/auth";
