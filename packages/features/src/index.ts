export { featureRpcs } from "./feature-rpcs.js";
export { type FeatureAccess, openFeatures } from "./open-features.js";
