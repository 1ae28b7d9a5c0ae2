export const toCents = (amount = 0): number => Math.round(amount * 100)
export const sum = (amounts: readonly number[]): number => amounts.reduce((total, amount) => total + amount, 0)
