import { ClientError, createClient, json, text } from "@quorate/client";

async function main(): Promise<void> {
  const client = createClient({ endpoints: process.env.ENDPOINTS ?? "" });
  const users = client.keyspace({ key: text, value: json<{ age: number }>() });
  await users.put("commonjs", { age: 31 });
  const entry = await users.get("commonjs");
  // @ts-expect-error The types are real, not `any`.
  entry?.value.name;
  const refusal: unknown = await client.text.put("a", "1", { lease: 404n }).catch((error) => error);
  console.log(entry?.value.age, refusal instanceof ClientError && refusal.code);
  await client.close();
}

void main();
