import type { PasswordHasher } from "@quorate/core/contract";

/** Passwords that take no time: tests with a clock of their own cannot wait for bcrypt. */
export const plainPasswords: PasswordHasher = {
  hash: async (password) => `hash of ${password}`,
  matches: async (password, hash) => hash === `hash of ${password}`,
};
