export { applyImport, countPlannedChanges, type ImportResult } from './apply-import.ts'
export { listImageHosts, reuseImportedImages, type SourcedListing } from './image-sources.ts'
export type { ImageFailure } from './import-images.ts'
export type { ImportProgress, ImportRequest, ImportResponse, ImportTarget, StoredImageResult } from './target.ts'
