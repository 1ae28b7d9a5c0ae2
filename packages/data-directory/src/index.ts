/** The files, locks and sockets in a shop's data directory, which the services and the command line share. */
export * from './classroom-file.ts'
export * from './files.ts'
export * from './key-pair.ts'
export * from './sockets.ts'
export * from './token-file.ts'
export * from './webhook-file.ts'
