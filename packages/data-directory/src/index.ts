/** The files, locks and sockets in a shop's data directory, which the services and the command line share. */

export * from './bodies.ts'
export * from './classroom-file.ts'
export * from './encryption.ts'
export * from './files.ts'
export * from './key-pair.ts'
export * from './local-files.ts'
export * from './location-file.ts'
export * from './order-access-file.ts'
export * from './secret-keys-file.ts'
export * from './sockets.ts'
export * from './token-file.ts'
export * from './webhook-file.ts'
