import { Client, credentials } from "@grpc/grpc-js";
import { createGrpcClient, createGrpcServer, jsonMethod } from "@quorate/transport";

const greet = jsonMethod<{ name: string }, string>("/demo.Greeter/Greet");
const shout = jsonMethod<string, string>("/demo.Greeter/Shout");
const server = createGrpcServer();
server.unary(greet, async ({ name }) => `hello ${name}`);
server.bidi(shout, async function* (words) {
  for await (const word of words) yield word.toUpperCase();
});
const { port } = await server.listen(); // 127.0.0.1 and a free port, unless you name others

for await (const word of createGrpcClient(`127.0.0.1:${port}`).bidi(shout, ["a", "b"])) console.log(word);
const grpc = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
grpc.makeUnaryRequest(greet.path, greet.requestSerialize, greet.responseDeserialize, { name: "Ann" }, (error, text) => {
  console.log(error ?? text);
  void server.close();
});
