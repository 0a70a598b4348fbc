import type { InternalRaftRequest } from "@quorate/proto";

type Request = Partial<InternalRaftRequest>;

/** The functions that produce a replacement for each kind of credential. */
type Replacements = Readonly<{ secret(): string; hash(hash: string): string }>;

/**
 * Replaces the credentials in a request from the Raft log. An Authenticate request holds the secret part of a token,
 * whose other part is the entry's index. A new password is logged as a hash, but by etcd 3.4 in plain text.
 * @returns the same object if this kind of request has no credentials.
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
