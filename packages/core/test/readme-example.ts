import type { MemberId } from "@quorate/common";
import { isQuorum } from "@quorate/core/contract";

const [a, b] = [1n, 2n] as [MemberId, MemberId];
console.log(isQuorum({ ids: [a, b] }, [a])); // false
// After a claim at the witness, one of two voters is a quorum by itself.
console.log(isQuorum({ ids: [a, b], soloVoter: a }, [a])); // true
