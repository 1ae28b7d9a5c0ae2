export type ServiceName = 'order' | 'catalog' | 'frontend'

/** A name such as `order-1`, which is also used for the process's socket, log file, and directory. */
export function getProcessName(service: ServiceName, number: number): string {
  return `${service}-${number}`
}

/** The names of a service's processes, which are numbered from 1. */
export function getProcessNames(service: ServiceName, count: number): string[] {
  return Array.from({ length: count }, (_, index) => getProcessName(service, index + 1))
}
