import { loadSync } from "@grpc/proto-loader";
import { addService, createGrpcClient, createGrpcServer, protoService, type ServiceMethod } from "@quorate/transport";

type Text = { text: string };
type Greeter = { Greet: ServiceMethod<Text, Text>; Spell: ServiceMethod<Text, Text, "server-stream"> };
const definitions = loadSync(`${import.meta.dirname}/demo.proto`, { defaults: true });
const greeter = protoService<Greeter>(definitions, "demo.Greeter");

const server = createGrpcServer();
addService(server, greeter, {
  Greet: ({ text }) => ({ text: `hello ${text}` }),
  async *Spell({ text }) {
    for (const letter of text) yield { text: letter };
  },
});
const client = createGrpcClient(`127.0.0.1:${(await server.listen()).port}`);
console.log((await client.unary(greeter.Greet, { text: "Ann" })).text);
for await (const { text } of client.serverStream(greeter.Spell, { text: "hi" })) console.log(text);
await server.close();
