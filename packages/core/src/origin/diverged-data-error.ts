/** Why a member can never be part of a quorum with its data. */
export class DivergedDataError extends Error {
  readonly advice: string;

  constructor(message: string, advice: string) {
    super(message);
    this.advice = advice;
  }
}
