import { ApiRequestError, getAuthHeaders, toRelativeUrl } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { downloadBlob } from '../../ui/download.ts'

/** Only Chromium-based browsers have this, and only over HTTPS or on localhost. */
type SaveFilePicker = { showSaveFilePicker?: (options: { suggestedName: string }) => Promise<FileSystemFileHandle> }

/**
 * Saves a new backup on this device. A link can't do that, because it wouldn't send the session's token. Resolves with
 * false if the owner cancels.
 *
 * @throws ApiRequestError
 */
export async function downloadBackup(): Promise<boolean> {
  const fileName = `bazaar-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.jsonl`

  let file: FileSystemFileHandle | undefined
  try {
    file = await (window as SaveFilePicker).showSaveFilePicker?.({ suggestedName: fileName })
  } catch (error) {
    // After any other error, such as a policy that forbids the picker, an ordinary download still works.
    if ((error as Error).name === 'AbortError') return false
  }

  try {
    const response = await requestBackup()
    if (file === undefined) downloadBlob(fileName, await response.blob())
    else await response.body?.pipeTo(await file.createWritable())
  } catch (error) {
    if (error instanceof ApiRequestError) throw error
    throw new ApiRequestError('UNREACHABLE', t('The download failed. Check your connection and free disk space.'))
  }

  return true
}

async function requestBackup(): Promise<Response> {
  const response = await fetch(toRelativeUrl('/backup'), { headers: getAuthHeaders() })
  if (response.ok) return response

  const { error } = await response.json()
  throw new ApiRequestError(error.reason, error.message, {}, response.status)
}
