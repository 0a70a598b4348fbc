export {
  splitEndpoints,
  withoutLogin,
  type PersistentStream,
  type PersistentStreamHooks,
} from "@quorate/client";
