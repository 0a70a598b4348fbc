// A member under measurement, and requests to its JSON gateway.

export type Member = {
  name: string;
  binary: string;
  client: string;
  peer: string;
  directory: string;
  hasEnded: boolean;
  spawn(initialCluster: string, environment: Record<string, string>): void;
  stop(): Promise<void>;
  memory(kind: string): number;
  lastError(): string;
};

export const stepMsMax = 900_000;

export async function post(member: Member, path: string, request: object): Promise<Record<string, unknown>> {
  const options = { method: "POST", body: JSON.stringify(request), signal: AbortSignal.timeout(60_000) };
  const response = await fetch(`${member.client}/v3/${path}`, options);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as Record<string, unknown>;
}
