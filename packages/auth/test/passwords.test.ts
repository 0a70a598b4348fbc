import { describe, expect, it } from "vitest";
import { AuthError, Passwords } from "../src/index.js";
import { hashPasswordSync } from "../src/passwords.js";

/** What etcd 3.4.23 keeps of the password "pw". */
const fromEtcd = "$2a$04$MvjubuLJKsE/YzAxUYw2ruozexVHk3lrS5Li/zCXR8HLN6qTdpCl.";

describe("Passwords", () => {
  it("knows a password by its hash, also an empty one, and none with a letter more", async () => {
    const passwords = new Passwords({ cost: 4 });
    for (const password of ["pw", "", "with\0zero", "ünïcödé"]) {
      const hash = await passwords.hash(password);
      expect(await passwords.matches(password, hash)).toBe(true);
      expect(await passwords.matches(`${password}x`, hash)).toBe(false);
    }
  });

  it("knows a password that etcd has hashed", async () => {
    expect(await new Passwords().matches("pw", fromEtcd)).toBe(true);
    expect(await new Passwords().matches("px", fromEtcd)).toBe(false);
  });

  it("alternates between the clients that wait", async () => {
    const passwords = new Passwords();
    const order: string[] = [];
    await Promise.all(
      [..."aaaabb"].map((client, at) => passwords.matches(`${at}`, fromEtcd, client).then(() => order.push(client))),
    );
    expect(order.join("")).toBe("aababa");
  });

  it("makes the same hash of the same salt", async () => {
    const salt = new Uint8Array(16).fill(7);
    expect(hashPasswordSync("pw", salt)).toBe(hashPasswordSync("pw", salt));
    expect(await new Passwords().matches("pw", hashPasswordSync("pw", salt))).toBe(true);
  });

  it("answers no for what is no hash", async () => {
    expect(await new Passwords().matches("", "")).toBe(false);
    expect(await new Passwords().matches("pw", "nonsense")).toBe(false);
  });

  it("refuses a password of which bcrypt would not see the end", async () => {
    const passwords = new Passwords({ cost: 4 });
    await expect(passwords.hash("ü".repeat(36))).resolves.toContain("$04$");
    const rejection = await passwords.hash(`${"ü".repeat(36)}x`).catch((error: unknown) => error);
    expect(rejection).toBeInstanceOf(AuthError);
    expect((rejection as AuthError).fault).toEqual({ code: "auth/password-too-long", bytes: 73, bytesMax: 72 });
  });

  it("lets only as many wait as allowed, and goes on afterwards", async () => {
    const passwords = new Passwords({ cost: 4, waitingMax: 1 });
    const outcomes = await Promise.allSettled(["a", "b", "c"].map((password) => passwords.hash(password)));
    expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected"]);
    expect(outcomes[2]).toMatchObject({ reason: { fault: { code: "auth/too-many-logins" } } });
    await expect(passwords.hash("d")).resolves.toBeDefined();
  });

  it("reports a failure of bcrypt with its cause", async () => {
    const failure = { fault: { code: "auth/bcrypt-failed" }, cause: expect.anything() };
    await expect(new Passwords({ cost: 99 }).hash("pw")).rejects.toMatchObject(failure);
  });

  it("merges concurrent comparisons only if both the password and the hash are equal", async () => {
    const passwords = new Passwords({ cost: 4 });
    const other = await passwords.hash("other");
    const pairs = [
      ["pw", fromEtcd],
      ["pw", other],
      ["other", fromEtcd],
      ["other", other],
    ] as const;
    expect(await Promise.all(pairs.map(([password, hash]) => passwords.matches(password, hash)))).toEqual([
      true,
      false,
      false,
      true,
    ]);
  });

  it("names an argument that is not a string", async () => {
    await expect(new Passwords().matches("pw", undefined as never)).rejects.toThrow("passwordHash must be");
    await expect(new Passwords().matches(undefined as never, fromEtcd)).rejects.toThrow("password must be");
  });

  it("compares once for all who come with the same password at the same time", async () => {
    const passwords = new Passwords({ cost: 4, waitingMax: 0 });
    const hash = await passwords.hash("pw");
    const responses = await Promise.all(Array.from({ length: 100 }, () => passwords.matches("pw", hash)));
    expect(responses.every(Boolean)).toBe(true);
    await expect(passwords.matches("other", hash)).resolves.toBe(false);
  });
});
