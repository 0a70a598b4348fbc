import { parseGoBool } from "@quorate/common/internal";
import type { Parsed, Setting } from "./setting.js";

type Stage = "ALPHA" | "BETA";

/**
 * Every feature gate of etcd 3.7.1, with its stage and default. The defaults are etcd's, except for CompactHashCheck,
 * which costs nothing here because the hashes exist anyway. FaultMasking is Quorate's own.
 */
const gates = {
  AllAlpha: { stage: "ALPHA", isOn: false },
  AllBeta: { stage: "BETA", isOn: false },
  CompactHashCheck: { stage: "ALPHA", isOn: true },
  FastLeaseKeepAlive: { stage: "BETA", isOn: true },
  FaultMasking: { stage: "BETA", isOn: true },
  InitialCorruptCheck: { stage: "ALPHA", isOn: false },
  LeaseCheckpoint: { stage: "ALPHA", isOn: false },
  LeaseCheckpointPersist: { stage: "ALPHA", isOn: false },
  PriorityRequest: { stage: "ALPHA", isOn: false },
  SetMemberLocalAddr: { stage: "ALPHA", isOn: false },
  StopGRPCServiceOnDefrag: { stage: "ALPHA", isOn: false },
  TxnModeWriteWithSharedBuffer: { stage: "BETA", isOn: true },
} as const satisfies Record<string, { stage: Stage; isOn: boolean }>;

export type FeatureGate = keyof typeof gates;
/** The gates that were set explicitly. */
export type GateSettings = ReadonlyMap<FeatureGate, boolean>;
/** A gate as the metric `etcd_server_feature_enabled` shows it. */
export type GateState = Readonly<{
  name: FeatureGate;
  stage: Stage;
  isOn: boolean;
  /** The gate, or its whole stage, was set explicitly. */
  isSet: boolean;
}>;

const names = Object.keys(gates) as readonly FeatureGate[];

/** `--feature-gates`: `Name=true` or `Name=false` between commas. */
export function featureGates(help: string): Setting<GateSettings> {
  const read = (json: unknown): Parsed<GateSettings> | undefined =>
    typeof json === "string" ? parseGates(json) : undefined;
  return {
    default: new Map(),
    help,
    isBoolean: false,
    parse: parseGates,
    file: { type: "string", read, parts: "pairs" },
  };
}

function parseGates(text: string): Parsed<GateSettings> {
  const invalid = (reason: string): Parsed<GateSettings> => ({ kind: "invalid", reason });
  const configured = new Map<string, boolean>();
  for (const part of text.split(",")) {
    if (part === "") continue;
    const equals = part.indexOf("=");
    const name = (equals < 0 ? part : part.slice(0, equals)).trim();
    if (equals < 0) return invalid(`missing bool value for ${name}`);
    const given = part.slice(equals + 1).trim();
    const isOn = parseGoBool(given);
    if (isOn.kind === "invalid") return invalid(`invalid value of ${name}=${given}, err: ${isOn.reason}`);
    configured.set(name, isOn.value);
  }
  for (const name of configured.keys())
    if (!names.includes(name as FeatureGate)) return invalid(`unrecognized feature gate: ${name}`);
  return { kind: "value", value: configured as Map<FeatureGate, boolean> };
}

/** The state of every gate: its own setting, or else that of its stage, or else its default. */
export function gateStates(configured: GateSettings): readonly GateState[] {
  return names.map((name) => {
    const { stage, isOn } = gates[name];
    const isGroup = name === "AllAlpha" || name === "AllBeta";
    const given =
      configured.get(name) ?? (isGroup ? undefined : configured.get(stage === "ALPHA" ? "AllAlpha" : "AllBeta"));
    return { name, stage, isOn: given ?? isOn, isSet: given !== undefined };
  });
}
