/** An error that the user can fix. The message says how. */
export class DeployError extends Error {}
