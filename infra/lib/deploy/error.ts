/** An error that the person at the terminal can solve. The message says how. */
export class DeployError extends Error {}
