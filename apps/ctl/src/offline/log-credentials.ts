import type { InternalRaftRequest } from "@quorate/proto";

type Request = Partial<InternalRaftRequest>;

/** What takes the place of each kind of credential. */
type Replacements = Readonly<{ secret(): string; hash(hash: string): string }>;

/**
 * Replaces the credentials in a logged request. A login has the secret part of its token, and the entry's index is the
 * rest. A new password is logged as a hash, and by etcd 3.4 as it is.
 * @returns the same object if the request is of a kind that has none.
 */
export function replaceCredentials(request: Request, { secret, hash }: Replacements): Request {
  const { authenticate: login, authUserAdd: add, authUserChangePassword: change } = request;
  const replaced = ({ password, hashedPassword }: { password: string; hashedPassword: string }) => ({
    password: password && secret(),
    hashedPassword: hashedPassword && hash(hashedPassword),
  });
  if (add !== undefined) return { ...request, authUserAdd: { ...add, ...replaced(add) } };
  if (change !== undefined) return { ...request, authUserChangePassword: { ...change, ...replaced(change) } };
  if (login === undefined) return request;
  const { name, password, simpleToken } = login;
  return { ...request, authenticate: { name, password: password && secret(), simpleToken: simpleToken && secret() } };
}
