import { signal } from '@preact/signals'

export const cartCount = signal(0)

export function addToCart(_name: string, quantity: number): void {
  cartCount.value += quantity
}
