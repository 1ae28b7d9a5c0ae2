/** Backups and the places where they're stored, which the frontend and the command line share. */

export * from './backup-names.ts'
export * from './destinations/destination.ts'
export * from './retention.ts'
