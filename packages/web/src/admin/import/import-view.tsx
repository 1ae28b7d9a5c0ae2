import { useLayoutEffect } from 'preact/hooks'
import { route } from '../state/router.ts'
import { ChooseFile } from './choose-file.tsx'
import { ImportPreview } from './import-preview.tsx'
import { ImportOutcome, ImportProgressCard } from './import-status.tsx'
import { importRun, showUnseenOutcome } from './run-import.ts'
import { currentUpload } from './upload.ts'

/** Adds products from a file, from pasted rows, or by hand. */
export const ImportView = () => (
  <div class="import narrow">
    <ImportStep />
  </div>
)

function ImportStep() {
  useLayoutEffect(showUnseenOutcome, [])

  const { itemId } = route.value
  const run = importRun.value

  if (run?.state === 'running') return <ImportProgressCard run={run} />
  if (itemId === 'open' && run !== null) return <ImportOutcome run={run} />
  if (itemId === 'file' && currentUpload.value !== null) return <ImportPreview upload={currentUpload.value} />
  return <ChooseFile />
}
