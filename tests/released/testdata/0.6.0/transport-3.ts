import { AuthError, createAuth } from "@quorate/auth";
import { Code, createGrpcClient, createGrpcServer, GrpcError, jsonMethod } from "@quorate/transport";
import type { GrpcInterceptor } from "@quorate/transport";

const auth = createAuth();
const authenticate: GrpcInterceptor = async ({ metadata }, next) => {
  if (auth.userOf(metadata.get("token")) === undefined) throw new GrpcError(Code.Unauthenticated, "log in first");
  try {
    await next();
  } catch (error) {
    if (!(error instanceof AuthError)) throw error;
    const isDenied = error.code === "auth/permission-denied";
    throw new GrpcError(isDenied ? Code.PermissionDenied : Code.Unauthenticated, error.message);
  }
};
const read = jsonMethod<string, void>("/demo.Files/Read");
const server = createGrpcServer({ interceptors: [authenticate] });
server.unary(read, (name, { metadata }) => auth.enforce(metadata.get("token"), "read", name));

await auth.addUser("ann", "correct horse");
const client = createGrpcClient(`127.0.0.1:${(await server.listen()).port}`);
for (const token of ["wrong", await auth.login("ann", "correct horse")])
  await client.unary(read, "secret", { metadata: { token } }).catch(({ status }) => console.log(status)); // 16, then 7
await server.close();
