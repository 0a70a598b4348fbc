export { promotionRejectedPrefix } from "./promote-learner.js";
